const CREDIT_BYTES = 256 * 1024;

const RULES = {
  turns: (waiting) => waiting[0],
  prefer: (waiting) => waiting.toSorted((a, b) => b.received - a.received)[0],
  "tit-for-tat": (waiting) => waiting.find(({ sent, received }) => sent - received < CREDIT_BYTES),
};

export default ({ id, params }) => ({
  chooseUpload({ waiting, isDownloading }) {
    if (params.riders.includes(id)) return undefined;
    // A peer that has the whole file can get nothing in return.
    return isDownloading ? RULES[params.rule](waiting) : waiting[0];
  },
});
