import { isFabricError, type Logger } from "@revoada/fabric";
import { runAgain } from "@revoada/host";
import type { LogLevel, NodeConfig } from "../../config/node-config.ts";
import type { NodeEnd, RunningNode, startNode as StartNodeFunction, StartOptions } from "../../daemon/daemon.ts";
import { loadConfig } from "../../config/config.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { exitCodeOf, exitCodes } from "../exit-codes.ts";
import { renderError } from "../output.ts";
import { sourcesOf } from "./common.ts";
import { settingFlags } from "./config.ts";

type StartNode = typeof StartNodeFunction;

/** The running node, for the SIGHUP handler. */
interface Current {
  node?: RunningNode;
  /** Set if SIGHUP arrived during startup. */
  isAsked?: boolean;
  /** The settings of the last run, with those that were reloaded. */
  config?: NodeConfig | undefined;
  hasMoved?: boolean;
}

async function runOnce(options: StartOptions, startNode: StartNode, current: Current): Promise<NodeEnd> {
  const { signal } = options;
  const node = await startNode({ ...options, config: current.config ?? options.config });
  current.node = node;
  if (current.isAsked === true) reload(current, options.logger);
  const stop = (): void => void node.stop();
  if (signal.aborted) stop();
  else signal.addEventListener("abort", stop, { once: true });
  try {
    return await node.ended;
  } finally {
    current.config = node.settings?.();
    current.hasMoved = node.hasMoved?.() === true;
    delete current.node;
    signal.removeEventListener("abort", stop);
  }
}

/** Reloads the settings and logs a failure. During startup the reload is deferred. */
function reload(current: Current, logger: Logger): void {
  current.isAsked = current.node === undefined;
  current.node?.reload().catch((error: unknown) => {
    logger.error("reload failed; keeping the current settings", {
      error,
    });
  });
}

async function up(invocation: Invocation): Promise<number> {
  const { io } = invocation;
  const config = await loadConfig(sourcesOf(invocation));
  // Imported lazily: this halves the start time of client commands.
  const [{ createLogger }, { startNode }, { SystemdWatchdog }] = await Promise.all([
    import("../../daemon/logger.ts"),
    import("../../daemon/daemon.ts"),
    import("../../daemon/systemd-watchdog.ts"),
  ]);
  const logger = createLogger(io, config.logLevel);
  const reread = (): Promise<NodeConfig> => loadConfig(sourcesOf(invocation));
  const setLogLevel = (level: LogLevel): void => logger.setLevel(level);
  const options = { config, logger, signal: io.signal, reread, setLogLevel };
  using watchdog = new SystemdWatchdog({ environment: io.environment, logger });
  const startWatched: StartNode = async (startOptions) => {
    watchdog.enter("starting");
    const node = await startNode(startOptions);
    watchdog.enter("running");
    return node;
  };
  const current: Current = {};
  const stopListening = io.onHangUp(() => reload(current, logger));
  let end: NodeEnd;
  try {
    do end = await runAgain(() => runOnce(options, startWatched, current), io.signal);
    while (end.reason === "stopped" && current.hasMoved === true && !io.signal.aborted);
  } catch (error) {
    // It was stopped while it waited.
    if (isFabricError(error, "NODE_NO_ADDRESS")) return exitCodes.ok;
    // After a reboot, systemd would restart a node that has left for ever.
    if (!isFabricError(error, "NODE_LEFT") || io.environment["SYSTEMD_EXEC_PID"] !== String(process.pid)) throw error;
    io.stderr.write(renderError(error, undefined));
    return exitCodes.ok;
  } finally {
    stopListening();
  }
  if (end.reason !== "failed") return exitCodes.ok;
  io.stderr.write(renderError(end.error, undefined));
  return exitCodeOf(end.error) || exitCodes.failed;
}

/** `revoada up`. */
export const upCommand: CommandSpec = {
  path: ["up"],
  summary: "run a node: create a cluster, join one, or restart",
  details: [
    "Flags override REVOADA_… variables, which override the --config file. A restart needs neither --bootstrap nor --join.",
    "SIGHUP reloads the settings. SIGTERM and SIGINT transfer leadership and stop the node, which stays a member; a second signal stops it immediately.",
  ],
  flags: settingFlags,
  examples: [
    { command: "revoada up --bootstrap --topology solo --strategy solo", meaning: "a cluster of one" },
    {
      command: "revoada up --bootstrap --listen 10.0.0.1:7400",
      meaning: "the first of three masters and any number of workers",
    },
    {
      command: "revoada up --join join-token --data-dir /var/lib/revoada",
      meaning: "with the file that the first node wrote",
    },
    { command: "revoada up", meaning: "after a restart" },
  ],
  run: up,
};
