import { parseArgs } from "node:util";
import { wholeNumber } from "../torture/scratch.ts";

/** The parsed command line. */
export interface ConformanceCommand {
  readonly focus: RegExp;
  /** Tests at once in one cluster. */
  readonly parallel: number;
  readonly clusters: number;
  readonly maxMinutes: number;
}

const defaults = { parallel: "20", clusters: "5", "max-minutes": "60" };

/** The output of `--help`. */
export const helpText: string = `pnpm conformance: Kubernetes' own conformance tests, on two nodes with containerd

  --focus PATTERN     only the tests whose name matches this regular expression
  --parallel N        tests at once in one cluster (default: ${defaults.parallel})
  --clusters N        clusters at once; each [Serial] test has one to itself (default: ${defaults.clusters})
  --max-minutes M     stop the tests after this time (default: ${defaults["max-minutes"]})

Needs root on Debian, and the programs of .ci/install. The first run fetches the suite, Go and the contents of the images from
Debian 12 and builds them in ~/.cache/revoada-conformance. The clusters and the suite run in network namespaces without a route
out. The logs are kept if a test fails.

Exit status: 0 if all tests passed, 1 if not, 2 for a wrong command line or an unfit host.`;

/** Returns undefined for `--help`. Throws if the command line is invalid. */
export function parseConformanceCommand(args: readonly string[]): ConformanceCommand | undefined {
  const { values } = parseArgs({
    args: [...args],
    options: {
      focus: { type: "string", default: "" },
      parallel: { type: "string", default: defaults.parallel },
      clusters: { type: "string", default: defaults.clusters },
      "max-minutes": { type: "string", default: defaults["max-minutes"] },
      help: { type: "boolean", short: "h", default: false },
    },
  });
  if (values.help) return undefined;
  return {
    focus: new RegExp(values.focus),
    parallel: wholeNumber("parallel", values.parallel, { from: 1, to: 64 }),
    clusters: wholeNumber("clusters", values.clusters, { from: 1, to: 16 }),
    maxMinutes: wholeNumber("max-minutes", values["max-minutes"], { from: 1, to: 24 * 60 }),
  };
}
