import type { PlantedBug } from "../planted-bug.ts";

/** The bugs that the cluster world must find, beyond those of the log and of the reactor. */
export const clusterBugs: readonly PlantedBug[] = [
  {
    number: 1,
    title: "a write is taken whatever its fence says",
    breaks: ["no-stale-write", "tokens-rise"],
    patches: [
      {
        file: "layers/catalog/src/core/lease-records.ts",
        text: "if (held?.token.term === token.term && held.token.index === token.index) return undefined;",
        replacement: "return undefined;",
      },
    ],
  },
];
