/* global double */
debugger;
double("three");
document.title = document.body?.id ?? require("node:os").hostname() + process.pid;
function forOtherScripts() {}
