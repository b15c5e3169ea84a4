export default ({ params, random }) => {
  const pickAny = (chunks) => chunks[Math.floor(random() * chunks.length)];
  const orders = {
    sequential: ({ chunks }) => chunks[0],
    random: ({ chunks }) => pickAny(chunks),
    rarest({ chunks }) {
      const fewest = Math.min(...chunks.map(({ copies }) => copies));
      return pickAny(chunks.filter(({ copies }) => copies === fewest));
    },
  };
  if (!orders[params.order]) throw new Error(`Unknown order: ${params.order}`);
  return { chooseChunk: orders[params.order] };
};
