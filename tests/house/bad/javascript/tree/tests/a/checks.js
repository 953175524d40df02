missing();
Math.abs("a test gets no type checker");
