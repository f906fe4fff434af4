import { basename, join, relative } from "node:path";
import { defineConfig, type TestProjectInlineConfiguration } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { alone, leftToFullRun, longestFirst } from "./tools/long-tests.ts";
import { workspacePackages } from "./tools/workspace.ts";

const root = import.meta.dirname;

// Workers, and the daemons that tests start, load the same modules: compile them once.
process.env["NODE_COMPILE_CACHE"] ??= join(root, "node_modules", ".cache", "node-compile");
// Without this, the `nomad` command asks its makers' server for a newer version.
process.env["CHECKPOINT_DISABLE"] = "1";

/** Sources instead of `dist`, in modules that Vite transforms and in those that Node loads itself. */
const sourceConditions = ["@revoada/source", "module", "node", "development|production"];
const nodeArguments = ["--conditions=@revoada/source"];

/** `pnpm test:long` runs the files named `*.long.test.ts`, `pnpm test:gate` a part of them, and `npm test` all others. */
const isGate = process.env["LONG_TESTS"] === "gate";
const isLong = isGate || process.env["LONG_TESTS"] === "1";
const testFiles = isLong ? "**/*.long.test.ts" : "**/*.test.ts";

/** The patterns that lie in a folder, as seen from there. */
function within(folder: string, patterns: readonly string[]): string[] {
  return patterns.filter((pattern) => pattern.startsWith(`${folder}/`)).map((pattern) => relative(folder, pattern));
}

/** They take hours, so they are a project of their own. */
const campaigns = "test/seeds.long.test.ts";

/** The limits only end what has failed, so they are sized for a busy machine. The harness's `waiting.ts` has the same deadline. */
const withDaemons = {
  globalSetup: [join(root, "tools/bundle-for-tests.ts")],
  testTimeout: 420_000,
  hookTimeout: 300_000,
  expect: { poll: { timeout: 90_000, interval: 500 } },
};

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => {
      const place = longestFirst.indexOf(relative(root, moduleId));
      return place === -1 ? longestFirst.length : place;
    };
    return (await super.sort(files)).toSorted((one, other) => rank(one) - rank(other));
  }
}

function project(
  name: string,
  folder: string,
  test: TestProjectInlineConfiguration["test"] = {},
): TestProjectInlineConfiguration {
  const leftOut = isLong ? within(folder, isGate ? leftToFullRun : []) : ["**/*.long.test.ts"];
  return {
    root: join(root, folder),
    resolve: { conditions: sourceConditions },
    ssr: { resolve: { conditions: sourceConditions, externalConditions: sourceConditions } },
    test: {
      name,
      environment: "node",
      pool: "forks",
      // Tests of packages keep nothing in module scope and on the process that another file could see.
      isolate: false,
      // Node loads the sources itself: no transform, a shared compile cache, and calls across modules can be inlined.
      experimental: { viteModuleRunner: false, nodeLoader: false },
      include: [`test/${testFiles}`],
      execArgv: nodeArguments,
      setupFiles: [join(root, "tools/properties.ts")],
      testTimeout: isLong ? 120_000 : 60_000,
      hookTimeout: 20_000,
      // Polls wait for real processes, which can take longer than the default second on a busy machine.
      expect: { poll: { timeout: 15_000 } },
      ...test,
      exclude: ["**/node_modules/**", ...leftOut, ...(test.exclude ?? [])],
    },
  };
}

/** Each package, app and example is a project that bears the name of its folder. An example whose name is taken bears its path. */
function workspaceProjects(): TestProjectInlineConfiguration[] {
  const folders = workspacePackages().map(({ folder }) => folder);
  return folders.map((folder) => {
    const isTaken = folders.some((other) => other.startsWith("packages/") && basename(other) === basename(folder));
    const name = folder.startsWith("examples/") && isTaken ? folder : basename(folder);
    return project(name, folder, { exclude: ["test/processes/**", "test/torture/**", campaigns] });
  });
}

export default defineConfig({
  test: {
    maxWorkers: 2,
    sequence: { sequencer: LongestFirst },
    reporters: ["default", "./tools/count-reporter.ts"],
    projects: [
      ...workspaceProjects(),
      project("tools", "tools", { include: [testFiles], testTimeout: 120_000 }),
      project("campaigns", "packages/testing/simulation", { include: [campaigns] }),
      // Real processes share the machine's cores and timing: they run after everything else.
      project("node-processes", "apps/node", {
        ...withDaemons,
        include: [`test/processes/${testFiles}`],
        exclude: within("apps/node", alone),
        // The long ones wait for timeouts so often that two leave the cores idle.
        maxWorkers: isLong ? 3 : 2,
        sequence: { groupOrder: 1 },
      }),
      project("node-timing", "apps/node", {
        ...withDaemons,
        include: within("apps/node", alone),
        fileParallelism: false,
        sequence: { groupOrder: 2 },
      }),
      project("bench-torture", "apps/bench", {
        globalSetup: withDaemons.globalSetup,
        include: [`test/torture/${testFiles}`],
        fileParallelism: false,
        sequence: { groupOrder: 2 },
        testTimeout: 120_000,
        hookTimeout: 120_000,
      }),
    ],
  },
});
