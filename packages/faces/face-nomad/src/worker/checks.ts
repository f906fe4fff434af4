import { type IncomingMessage, request } from "node:http";
import { messageOf, sleep, unlessFromFuture } from "@revoada/utils";
import { connectHost, startTls } from "@revoada/utils/node";
import { type Fields, mapValues } from "../decode.ts";
import { quote } from "../errors.ts";
import { interpolate, servicesOf } from "../job/spec.ts";
import type { Check, Service } from "../job/types.ts";
import { digest } from "../names.ts";
import { taskVariables } from "../scheduler/environment.ts";
import { innerPort } from "../scheduler/pods.ts";
import { toMs } from "../time.ts";
import type { AllocationContext } from "./sandbox.ts";
import type { TaskRunner } from "./task-runner.ts";

interface Verdict {
  readonly Status: "pending" | "success" | "failure";
  readonly Output: string;
  readonly StatusCode?: number;
}

interface CheckResult extends Verdict {
  readonly ID: string;
  readonly Check: string;
  readonly Service: string;
  readonly Group: string;
  readonly Task: string;
  /** Readiness checks do not affect deployments. */
  readonly Mode: "healthiness" | "readiness";
  readonly Timestamp: number;
}

/** Until a check has passed once it runs this often, so that a long interval does not delay a deployment. */
const startupIntervalMs = 1000;

function serverNameOf({ Header }: Check): string | undefined {
  const [host] = Object.entries(Header ?? {}).find(([name]) => name.toLowerCase() === "host")?.[1] ?? [];
  return host?.replace(/:\d+$/, "").replaceAll(/[[\]]/g, "");
}

async function probe(check: Check, target: { readonly host: string; readonly port: number }): Promise<Verdict> {
  const signal = AbortSignal.timeout(toMs(check.Timeout));
  const connection = await connectHost(target, signal);
  if (check.Type === "tcp") {
    connection.destroy();
    return { Status: "success", Output: "nomad: tcp ok" };
  }
  const tls = { host: serverNameOf(check) ?? target.host, skipVerify: check.TLSSkipVerify, signal };
  const socket = check.Protocol === "https" ? await startTls(connection, tls) : connection;
  const options = {
    ...target,
    path: check.Path.replace(/^\/?/, "/"),
    method: check.Method || "GET",
    headers: mapValues(check.Header, (values) => values.join(", ")),
    defaultPort: check.Protocol === "https" ? 443 : 80,
    createConnection: () => socket,
    signal,
  };
  const response = await new Promise<IncomingMessage>(
    (resolve, reject) => void request(options, resolve).on("error", reject).end(check.Body),
  );
  const { statusCode: StatusCode = 0, statusMessage = "" } = response.destroy();
  return StatusCode < 400
    ? { Status: "success", StatusCode, Output: "nomad: http ok" }
    : { Status: "failure", StatusCode, Output: statusMessage };
}

/** Runs the service checks of an allocation, and restarts tasks as their `check_restart` says. */
export class Checks {
  readonly #context: AllocationContext;
  readonly #runners: readonly TaskRunner[];
  readonly #results = new Map<string, CheckResult>();
  readonly #stop = new AbortController();

  constructor(context: AllocationContext, runners: readonly TaskRunner[]) {
    this.#context = context;
    this.#runners = runners;
    for (const service of servicesOf(context.assignment.group))
      for (const check of service.Checks)
        this.#watch(service, check).catch((error: unknown) => this.#giveUp(check, error));
  }

  get arePassing(): boolean {
    return this.#results.values().every(({ Mode, Status }) => Mode === "readiness" || Status === "success");
  }

  results(): Fields {
    return Object.fromEntries(this.#results);
  }

  stop(): void {
    this.#stop.abort();
  }

  #target(label: string): { readonly host: string; readonly port: number } {
    const { allocation, group, node } = this.#context.assignment;
    const { spec, status } = this.#context.agent.pod();
    const port = allocation.ports.find(({ Label }) => Label === label);
    const podAddress = spec.hostNetwork === true ? undefined : status?.podIP;
    return {
      host: podAddress ?? node.address,
      port: (port && (podAddress === undefined ? port.Value : innerPort(group, port))) ?? Number(label),
    };
  }

  /** A check that cannot be run has failed. */
  #giveUp({ Name, TaskName }: Check, error: unknown): void {
    const { agent, assignment } = this.#context;
    const ID = digest(Name).slice(0, 32);
    const Output = `nomad: ${messageOf(error)}`;
    const about = { ID, Check: Name, Service: "", Group: assignment.allocation.Name, Task: TaskName };
    const Timestamp = Math.floor(agent.clock.wallMs() / 1000);
    this.#results.set(ID, { ...about, Status: "failure", Output, Mode: "healthiness", Timestamp });
    agent.event("Warning", "InvalidObject", `check ${quote(Name)} cannot be run: ${messageOf(error)}`);
    agent.report();
  }

  async #watch(service: Service, check: Check): Promise<void> {
    const { agent, assignment } = this.#context;
    const { clock } = agent;
    const signal = AbortSignal.any([this.#stop.signal, agent.signal]);
    const runners = this.#runners.filter(({ task }) => check.TaskName === "" || task.Name === check.TaskName);
    const values = taskVariables(assignment, runners[0]?.task);
    const ID = digest([assignment.allocation.ID, service.Name, service.PortLabel, check]).slice(0, 32);
    const record = (verdict: Verdict): void => {
      if (this.#results.get(ID)?.Status !== verdict.Status) agent.report();
      this.#results.set(ID, {
        ...verdict,
        ID,
        Check: check.Name,
        Service: interpolate(service.Name, values),
        Group: assignment.allocation.Name,
        Task: check.TaskName,
        Mode: check.OnUpdate === "ignore" ? "readiness" : "healthiness",
        Timestamp: Math.floor(clock.wallMs() / 1000),
      });
    };
    record({ Status: "pending", Output: "nomad: waiting to run" });
    await Promise.race(runners.map(({ started }) => started));
    let passedMs = 0;
    while (!signal.aborted) {
      const startedMs = clock.monotonicMs();
      const verdict = await probe(
        { ...check, Path: interpolate(check.Path, values) },
        this.#target(check.PortLabel || service.PortLabel),
      ).catch((error: unknown): Verdict => ({ Status: "failure", Output: `nomad: ${messageOf(error)}` }));
      if (signal.aborted) return;
      const wasFrozen = agent.wasFrozen?.(startedMs) === true;
      if (!wasFrozen) record(verdict);
      if (wasFrozen || verdict.Status === "success") passedMs = clock.wallMs();
      else await this.#restartIfDue(check, runners, passedMs);
      await sleep(passedMs === 0 ? startupIntervalMs : toMs(check.Interval), { clock, signal });
    }
  }

  async #restartIfDue(
    { CheckRestart, Interval, Name }: Check,
    runners: readonly TaskRunner[],
    passedMs: number,
  ): Promise<void> {
    if (CheckRestart === null || CheckRestart.Limit <= 0) return;
    const mains = runners.filter(({ task }) => runners.length === 1 || task.Lifecycle === null);
    if (!mains.every(({ isRunning }) => isRunning)) return;
    const startedMs = Math.max(...mains.map(({ record }) => Date.parse(record.state.StartedAt ?? "")));
    const nowMs = this.#context.agent.clock.wallMs();
    const past = (timeMs: number): number => unlessFromFuture(timeMs, nowMs) ?? 0;
    const failingSinceMs = Math.max(past(startedMs) + toMs(CheckRestart.Grace), past(passedMs) + toMs(Interval));
    if (nowMs < failingSinceMs + (CheckRestart.Limit - 1) * toMs(Interval)) return;
    await Promise.all(
      runners.map((runner) => runner.restart(`healthcheck: check ${quote(Name)} unhealthy`, "failure")),
    );
  }
}
