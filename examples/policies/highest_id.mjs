const numberOf = (id) => Number(id.split("-").at(-1));

// Only the `params.top` running voters with the highest IDs may lead.
export default ({ params }) => ({
  supports({ candidate, running }) {
    const higher = running.filter((id) => numberOf(id) > numberOf(candidate));
    return higher.length < params.top;
  },
});
