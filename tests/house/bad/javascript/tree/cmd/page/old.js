const double = (number = 0) => 2 * number;
debugger;
double("unchecked");
