/** The service. At rest it watches one file and, on a replica, three keys. The leader does the work, and needs no lease for it. */
import { join } from "node:path";
import { type NodeService, rebootsKey, type ServiceCall, type ServiceHost } from "@revoada/fabric";
import { defineService, type ServiceDefinition } from "@revoada/service-kit";
import { refuseUnknown, requireBooleans, toPlain, unlessAborted } from "@revoada/utils";
import type { Commands } from "./commands.ts";
import { serviceName } from "./gossip.ts";
import { Agent } from "./machine/agent.ts";
import { machineCall } from "./machine/call.ts";
import { linuxSystem, type System } from "./machine/system.ts";
import { cancelReboots, rebootStatus, setRebootWindow, startReboots } from "./methods.ts";
import { Mirror } from "./mirror.ts";
import type { Moves } from "./moves/moves.ts";
import { presentOf, problemsOf, reportOf, stopOf, summaryOf } from "./report.ts";
import { heldTurn } from "./turn.ts";

/** Options of {@link reboots}. */
export interface RebootOptions {
  /** The program that reboots this machine, and its arguments. Without it, an order that names this node is refused. */
  readonly command?: readonly string[] | undefined;
  /** If true, the machine does not reboot while a program holds a shutdown inhibitor of systemd-logind. */
  readonly heedsInhibitors?: boolean | undefined;
}

/** What reaches beyond the service. Tests replace it. */
export interface Effects {
  systemOf(directory: string): System;
  loadMoves(host: ServiceHost): Promise<Moves>;
}

interface Started {
  readonly host: ServiceHost;
  readonly agent: Agent;
}

async function commandsOf({ host, signal }: ServiceCall): Promise<Commands> {
  return new (await import("./commands.ts")).Commands({ ...host, signal });
}

function hasWork(host: ServiceHost, { state: { run, window } }: Mirror): boolean {
  // A leader may have died between the end of a run and the release of its turn.
  return window !== undefined || (run !== undefined && (run.step !== "over" || heldTurn(host) !== undefined));
}

function create(effects: Effects): ServiceDefinition {
  const mirror = new Mirror();
  let started: Started | undefined;
  const lead = async (host: ServiceHost): Promise<void> =>
    (await import("./leader.ts")).lead(host, await effects.loadMoves(host), mirror);
  return {
    async start(host) {
      const agent = new Agent(host, effects.systemOf(join(host.directory, serviceName)));
      await agent.start();
      started = { host, agent };
      void mirror.follow(host);
    },
    async beforeStop() {
      if (started !== undefined) started.agent.isStopping = true;
    },
    runsOn: "leader",
    untilUsed: (host) => mirror.changed.until(() => hasWork(host, mirror), host.signal),
    run: (host) => unlessAborted(lead(host), host.signal),
    failureMessage: "cannot go on with the reboots",
    calls: [machineCall.handle((request) => (started as Started).agent.answer(request))],
    methods: [
      startReboots.handle(async (order, call) => (await commandsOf(call)).start(order)),
      rebootStatus.handle(async (_input, call) => (await commandsOf(call)).status()),
      cancelReboots.handle(async (_input, call) => (await commandsOf(call)).cancel()),
      setRebootWindow.handle(async ({ window }, call) => (await commandsOf(call)).setWindow(window)),
    ],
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
    problems(host) {
      const message = mirror.state.window && started?.agent.problem;
      const own = message === undefined ? [] : [{ subject: "reboot-window", message, failsHealth: false }];
      return [...problemsOf(mirror.state, host.nodes.list(), host.clock.wallMs()), ...own];
    },
  };
}

export function rebootService(effects: Effects): NodeService {
  return defineService(serviceName, () => create(effects));
}

/** The service behind `revoada reboot`. Give it to every node, together with `whatIf()` of `@revoada/what-if`. */
export function reboots(options: RebootOptions = {}): NodeService {
  refuseUnknown("reboots", options, ["command", "heedsInhibitors"]);
  requireBooleans("reboots", options, ["heedsInhibitors"]);
  const { command = [], heedsInhibitors = false } = options;
  return rebootService({
    systemOf: (directory) => linuxSystem(directory, command, heedsInhibitors),
    loadMoves: async (host) => (await import("./moves/cluster-moves.ts")).clusterMoves(host),
  });
}
