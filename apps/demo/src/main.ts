/**
 * `npm start [-- --once] [--json] [--keep]`: the demonstration. Five daemons on loopback become a cluster, are written to, lose their
 * leader, close the gap, and prove what happened.
 */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { parseArgs } from "node:util";
import { isFabricError } from "@revoada/fabric";
import { bundleInto } from "@revoada/harness";
import { shellWord } from "@revoada/utils";
import { demonstrate, type Demonstration } from "./demonstration.ts";
import { Fleet } from "./fleet.ts";
import { linkTo, pageHost } from "./page.ts";
import { summarize, Timeline } from "./report.ts";

const help = `The demonstration: five daemons become one cluster, lose their leader, and prove what happened.

  npm start                  prints a link to watch it in a browser, runs it, then stays up until Ctrl-C
  npm start -- --once        runs it and ends; exit status 1 where anything was lost, differs or does not verify
  npm start -- --once --json prints one JSON object and nothing else

  --keep   leaves the data directories where they are
`;

function options(): { readonly once: boolean; readonly json: boolean; readonly keep: boolean } | undefined {
  try {
    const { values } = parseArgs({
      options: {
        once: { type: "boolean", default: false },
        json: { type: "boolean", default: false },
        keep: { type: "boolean", default: false },
        help: { type: "boolean", short: "h", default: false },
      },
    });
    if (!values.help) return values;
    process.stdout.write(help);
    process.exitCode = 0;
  } catch (error) {
    process.stderr.write(`error CLI_USAGE: ${error instanceof Error ? error.message : String(error)}\n`);
    process.exitCode = 2;
  }
  return undefined;
}

async function whatNext(
  fleet: Fleet,
  entry: string,
  { chainFile, cluster, watched = fleet.founder }: Demonstration,
): Promise<string> {
  const directory = fleet.founder.directory;
  const kubeconfig = join(dirname(chainFile), "kubeconfig");
  await writeFile(kubeconfig, await fleet.founder.ask((client) => client.kubeconfig()), { mode: 0o600 });
  return [
    "",
    `The page (each link works once; revoada ui prints more): ${await linkTo(watched)}`,
    "",
    "The cluster is up until you press Ctrl-C. In another terminal, try:",
    `  alias revoada="${process.execPath} ${entry}"`,
    `  kubectl --kubeconfig ${shellWord(kubeconfig)} get pods --all-namespaces --output wide`,
    `  revoada status --data-dir ${shellWord(directory)} --watch`,
    `  revoada incidents --data-dir ${shellWord(watched.directory)}`,
    `  revoada ui --data-dir ${shellWord(watched.directory)}`,
    `  revoada list --data-dir ${shellWord(directory)}`,
    `  revoada formation --data-dir ${shellWord(directory)}`,
    `  revoada chain verify ${shellWord(chainFile)} --cluster ${cluster}`,
    `  kill -9 ${fleet.founder.pid}        # and watch the formation close the gap`,
    "",
  ].join("\n");
}

/** Resolves on the first termination signal. */
function interrupted(): Promise<void> {
  return new Promise((resolve) => {
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => resolve());
  });
}

async function main(): Promise<void> {
  const given = options();
  if (given === undefined) return;
  const { once, json, keep } = given;
  const directory = await mkdtemp(join(tmpdir(), "revoada-"));
  const timeline = new Timeline((line) => process[json ? "stderr" : "stdout"].write(`${line}\n`));
  const end = interrupted();
  await using _ = {
    [Symbol.asyncDispose]: async () => (keep ? undefined : rm(directory, { recursive: true, force: true })),
  };
  timeline.step("bundling the program");
  const bundling = bundleInto(join(directory, "program"));
  const entry = await Promise.race([bundling, end]);
  if (entry === undefined) {
    // The bundler must have stopped writing before its directory is deleted.
    await Promise.allSettled([bundling]);
    process.exitCode = 130;
    return;
  }
  const size = 5;
  const hasPage = !once && !json;
  const lastHost = hasPage ? await pageHost() : {};
  await using fleet = new Fleet({
    directory,
    size,
    program: [process.execPath, entry],
    hostOf: (index) => (index === size - 1 ? lastHost : {}),
    // The demonstration's pods run as the current user.
    extraArguments: ["--processes", "own-user", "--face", "kubernetes?listen=127.0.0.1:0"],
  });
  const outcome = await Promise.race([demonstrate(fleet, { directory, entry, hasPage }, timeline), end]);
  if (outcome === undefined) {
    process.exitCode = 130;
    return;
  }
  const { result } = outcome;
  process.exitCode = result.ok ? 0 : 1;
  process.stdout.write(json ? `${JSON.stringify(result)}\n` : summarize(result, timeline));
  if (once) return;
  if (!json) process.stdout.write(await whatNext(fleet, entry, outcome));
  await end;
  timeline.step("stopping");
  await fleet.stopAll();
}

await main().catch((error: unknown) => {
  const code = isFabricError(error) ? error.code : "DEMONSTRATION_FAILED";
  process.stderr.write(`error ${code}: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
});
// After an interrupt the daemons are stopped, but the abandoned step would keep polling them.
if (process.exitCode === 130) process.exit();
