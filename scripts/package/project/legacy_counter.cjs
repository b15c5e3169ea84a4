// The CommonJS part of counter.js.
let count = 0;
exports.add = () => ++count;
exports.year = () => new Date().getUTCFullYear();
