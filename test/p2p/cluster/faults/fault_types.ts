// The public fault types are written out for their doc comments. `npm run check` compiles this
// file, and fails if a type differs from its row in the fault table.

import type {
  ClockFault,
  DetailsOf,
  DiskFault,
  LinkFault,
} from "../../../../src/p2p/cluster/api.ts";

type Same<A, B> = [Required<A>, Required<B>] extends [Required<B>, Required<A>] ? true : false;
true satisfies Same<Omit<LinkFault, "only" | "ordered">, DetailsOf<"link">>;
true satisfies Same<DiskFault, DetailsOf<"disk">>;
true satisfies Same<ClockFault, DetailsOf<"clock">>;
