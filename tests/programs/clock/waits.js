// SPDX-License-Identifier: MIT
// Waits for one second in several ways. A line for each: "ended", or "early" by its own clock.
const start = process.hrtime.bigint()
// Node.js counts in whole ms, and may end a timer one of them early.
const late = () => console.log(process.hrtime.bigint() - start < 999000000n ? 'early' : 'ended')
setTimeout(late, 1000)
let left = 10
const each = setInterval(() => {
  if (--left === 0) {
    clearInterval(each)
    late()
  }
}, 100)
require('child_process').execFile('sleep', ['1'], late)
