// SPDX-License-Identifier: MIT
// What Node.js gives a program, for rules/javascript.sh. Not every build of Node.js comes with its types.
declare module "node:*";
declare var process: any, Buffer: any, __dirname: string, setImmediate: Function;
