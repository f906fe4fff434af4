/** The service. At rest it watches one file and, on a replica, three keys. The leader does the work, and needs no lease for it. */
import { join } from "node:path";
import {
  type MethodAudit,
  type NodeService,
  rebootsKey,
  type ServiceHost,
  type ServiceInstance,
  type ServiceMethod,
} from "@revoada/fabric";
import { NodeRestrictedError } from "@revoada/fabric/internal";
import {
  auditFields,
  fieldOf,
  joinWords,
  keepWatching,
  refuseUnknown,
  requireBooleans,
  toPlain,
  whenAborted,
} from "@revoada/utils";
import { isLimited, peerProtocol, serviceName } from "./host.ts";
import { Agent } from "./machine/agent.ts";
import { machineAsker, parseRequest } from "./machine/messages.ts";
import { linuxSystem, type System } from "./machine/system.ts";
import { Mirror } from "./mirror.ts";
import type { Moves } from "./moves/moves.ts";
import type { PlanHost } from "./plan.ts";
import { presentOf, problemsOf, reportOf, stopOf, summaryOf } from "./report.ts";
import { heldTurn } from "./turn.ts";

/** Options of {@link reboots}. */
export interface RebootOptions {
  /** The program that reboots this machine, and its arguments. Without it, an order that names this node is refused. */
  readonly command?: readonly string[] | undefined;
  /** If true, the machine does not reboot while a program holds a shutdown inhibitor of systemd-logind. */
  readonly heedsInhibitors?: boolean | undefined;
}

type LoadMoves = (host: ServiceHost) => Promise<Moves>;

const flagOf = (value: unknown, field: string, flag: string): string | false => fieldOf(value, field) === true && flag;

const audits: Readonly<Record<"start" | "status" | "cancel" | "window", MethodAudit>> = {
  start: {
    input: (given) => ({
      resource: joinWords([
        flagOf(given, "dryRun", "--dry-run"),
        flagOf(given, "all", "--all"),
        flagOf(given, "allowsDowntime", "--allow-downtime"),
        auditFields("nodes")(given).resource,
      ]),
    }),
  },
  // The command that follows a run asks twice a second.
  status: { skips: (given) => fieldOf(given, "isFollowing") === true },
  cancel: {},
  window: {
    input(given) {
      const window = fieldOf(given, "window");
      const { resource = "off" } = auditFields("days", "hours", "timeZone")(window);
      return { resource: joinWords([resource, flagOf(window, "allowsDowntime", "--allow-downtime")]) };
    },
  },
};

async function serveAsLeader(host: PlanHost, mirror: Mirror, loadMoves: LoadMoves): Promise<void> {
  const leads = (): boolean => {
    const { role, quorum } = host.cluster.replica().consensus.status();
    return role === "leader" && quorum;
  };
  const hasWork = (): boolean => {
    const { run: last, window } = mirror.state;
    // A leader may have died between the end of a run and the release of its turn.
    return window !== undefined || (last !== undefined && (last.step !== "over" || heldTurn(host) !== undefined));
  };
  await mirror.changed.until(() => leads() && hasWork(), host.signal);
  const end = new AbortController();
  const leading = { ...host, signal: AbortSignal.any([end.signal, host.signal]) };
  const work = async (): Promise<void> => (await import("./leader.ts")).lead(leading, await loadMoves(leading), mirror);
  try {
    await Promise.race([work(), mirror.changed.until(() => !leads(), leading.signal)]);
  } finally {
    end.abort();
  }
}

function run(host: PlanHost, agent: Agent, mirror: Mirror, loadMoves: LoadMoves): void {
  const { transport, nodes, cluster, signal } = host;
  const withdraw = transport.handle(peerProtocol, {
    async onRequest(payload, { peer }) {
      if (isLimited(host, peer)) throw new NodeRestrictedError("reboot machines");
      return Buffer.from(JSON.stringify(await agent.answer(parseRequest(payload))));
    },
  });
  const notify = (): void => mirror.changed.notify();
  for (const stop of [withdraw, nodes.onChange(notify), cluster.replica().consensus.onChange(notify)])
    whenAborted(signal, stop);
  void mirror.follow(host);
  void keepWatching("cannot go on with the reboots", host, () => serveAsLeader(host, mirror, loadMoves));
}

/** Tests give it a machine and moves of their own. */
export function createService(systemOf: (directory: string) => System, loadMoves: LoadMoves): ServiceInstance {
  const mirror = new Mirror();
  const end = new AbortController();
  let started: { readonly host: PlanHost; readonly agent: Agent } | undefined;
  const ready = Promise.withResolvers<PlanHost>();
  const methodOf = (verb: keyof typeof audits): ServiceMethod => ({
    name: `reboot.${verb}`,
    audit: audits[verb],
    async answer(parameters, { signal }) {
      const { Commands } = await import("./commands.ts");
      return new Commands({ ...(await ready.promise), signal })[verb](parameters);
    },
  });
  return {
    async start(given) {
      const own = { ...given, logger: given.logger.child({ layer: serviceName }), signal: end.signal };
      const agent = new Agent(own, systemOf(join(given.directory, serviceName)));
      const host = { ...own, ask: machineAsker(own, (request) => agent.answer(request)) };
      await agent.start();
      started = { host, agent };
      ready.resolve(host);
      run(host, agent, mirror, loadMoves);
      return { [Symbol.asyncDispose]: async () => end.abort() };
    },
    async beforeStop() {
      if (started !== undefined) started.agent.isStopping = true;
    },
    methods: (["start", "status", "cancel", "window"] as const).map(methodOf),
    offers: [
      rebootsKey.offer({
        present: () => started && presentOf(mirror.state, started.host.clock.wallMs()),
        stopped: () => stopOf(mirror.state),
      }),
    ],
    status({ nodes }) {
      const report = reportOf(mirror.state, nodes.list());
      const summary = summaryOf(report);
      return summary === undefined
        ? undefined
        : { summary, details: toPlain({ state: report.run?.state, required: report.required }) };
    },
    problems({ nodes, clock }) {
      const message = mirror.state.window && started?.agent.problem;
      const own = message === undefined ? [] : [{ subject: "reboot-window", message, failsHealth: false }];
      return [...problemsOf(mirror.state, nodes.list(), clock.wallMs()), ...own];
    },
  };
}

/** The service behind `revoada reboot`. Give it to every node, together with `whatIf()` of `@revoada/what-if`. */
export function reboots(options: RebootOptions = {}): NodeService {
  refuseUnknown("reboots", options, ["command", "heedsInhibitors"]);
  requireBooleans("reboots", options, ["heedsInhibitors"]);
  const { command = [], heedsInhibitors = false } = options;
  const loadMoves: LoadMoves = async (host) => (await import("./moves/cluster-moves.ts")).clusterMoves(host);
  return {
    name: serviceName,
    create: () => createService((directory) => linuxSystem(directory, command, heedsInhibitors), loadMoves),
  };
}
