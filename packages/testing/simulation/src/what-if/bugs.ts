import type { PlantedBug } from "../planted-bug.ts";

const mistakes = [
  {
    title: "half of the voters or fewer count as a majority",
    file: "quorum.ts",
    text: "Math.floor(voters.length / 2) + 1",
    replacement: "Math.floor(voters.length / 2)",
  },
  {
    title: "a deleted ConfigMap is overlooked",
    file: "start-obstacles.ts",
    text: "missingSource(world, pod) ??",
    replacement: "",
  },
  { title: "every node has every image", file: "start-obstacles.ts", text: 'source === "none"', replacement: "false" },
  {
    title: "only requested memory counts",
    file: "memory.ts",
    text: "usage?.get(node)?.pods.get(uid)",
    replacement: "0",
  },
  {
    title: "singletons run on without a quorum",
    file: "programs.ts",
    text: "isSingletonPod(pod) &&",
    replacement: "false &&",
  },
  {
    title: "a failover loses no writes",
    file: "volumes.ts",
    text: "lostWritesMs: record?.untoldLossMs ?? 0",
    replacement: "lostWritesMs: 0",
  },
  {
    title: "the remaining voters are taken to reach each other",
    file: "voter-links.ts",
    text: "this.#cuts = cutPairs(nodes);",
    replacement: "this.#cuts = cutPairs(nodes).slice(0, 0);",
  },
];

/** Predictors that promise too much. */
export const whatIfBugs: readonly PlantedBug[] = mistakes.map(({ title, file, ...patch }, index) => ({
  number: index + 1,
  title,
  breaks: ["survives", "names-every-outage", "lost-writes"],
  patches: [{ file: `services/what-if/src/engine/${file}`, ...patch }],
}));
