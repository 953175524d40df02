import json

count: int = "a test gets no type checker"
