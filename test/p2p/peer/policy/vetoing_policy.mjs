// Each peer vetoes the candidates in `vetoes[id]`, until it has had no tracker for `patienceMs`.
export default ({ id, params: { vetoes, patienceMs = Infinity } }) => ({
  supports: ({ candidate, silentMs }) => silentMs >= patienceMs || !vetoes[id].includes(candidate),
});
