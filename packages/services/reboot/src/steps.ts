/** One attempt at each step of a run. All are idempotent, since a leader can die between an attempt and the write of its result. */
import { isFabricError, type ServiceHost } from "@revoada/fabric";
import { formatSpan } from "@revoada/utils";
import { presentName, type Result, type Run } from "./core/run.ts";
import type { RebootWindow } from "./core/window.ts";
import { openingOf } from "./local-time.ts";
import { type MachineAnswer, machineCall, type MachineRequest } from "./machine/call.ts";
import type { Moves, StepOptions } from "./moves/moves.ts";
import { plan, someOf, whyNot } from "./plan.ts";
import { releaseTurn, takeTurn } from "./turn.ts";

export interface Attempt extends StepOptions {
  /** Its signal is that of the attempt. */
  readonly host: ServiceHost;
  readonly moves: Moves;
  readonly run: Run;
  readonly window: RebootWindow | undefined;
  readonly isLate: boolean;
}

const done: Result = { type: "done" };
const waiting = (reason: string): Result => ({ type: "waiting", reason });

/** `done` if the present machine may reboot, and then upgrades are kept out. */
async function judge({ host, run }: Attempt): Promise<Result> {
  const [planned] = await plan(host, [presentName(run)], run.source !== "named");
  if (planned?.bootId !== undefined && planned.bootId !== run.targets[0]?.bootId)
    return { type: "skipped", reason: "it has booted since the order" };
  const reason = planned && whyNot(planned, run.allowsDowntime);
  if (reason !== undefined) return waiting(reason);
  return (await takeTurn(host, run.timeoutMs)) ? done : waiting("a package upgrade is restarting a daemon");
}

async function check(attempt: Attempt): Promise<Result> {
  const { host, moves, run, window } = attempt;
  if (run.source === "window" && (window && openingOf(window, host.clock.wallMs())) !== run.opening)
    return { type: "closed", reason: "the window has closed" };
  const result = await judge(attempt);
  if (result.type === "done") return { type: "done", layout: await moves.note(attempt) };
  // The obstacle may be a package manager that waits for the turn.
  await releaseTurn(host);
  return result;
}

/** A move that has failed is not repeated: each further attempt could be another outage of the app. */
async function afterMoves({ signal }: Attempt, moving: Promise<void>, failure: string): Promise<Result> {
  try {
    await moving;
    return done;
  } catch (error) {
    if (signal.aborted || !isFabricError(error) || error.retryable || !/^(REBOOT|VOLUME)_/.test(error.code))
      throw error;
    return { type: "failed", reason: `${failure}: ${error.message}` };
  }
}

async function vacate(attempt: Attempt): Promise<Result> {
  const { moves, run, isLate } = attempt;
  const name = presentName(run);
  if (isLate) return waiting(run.doing ?? "its apps have not moved in time");
  return afterMoves(attempt, moves.vacate(name, run.before ?? null, attempt), `${name} was not rebooted`);
}

/** The moves took time, in which a voter may have failed or a restore begun. */
async function confirm(attempt: Attempt): Promise<Result> {
  const result = await judge(attempt);
  // The next step sees the other boot, and orders nothing.
  return result.type === "skipped" ? done : result;
}

/** Undefined while the machine does not answer. */
async function askPresent({ host, run, signal }: Attempt, verb: MachineRequest["verb"]): Promise<MachineAnswer | void> {
  const member = host.nodes.list().find(({ name, isAlive }) => isAlive && name === presentName(run));
  if (member === undefined) return;
  return machineCall.ask(host, member.id, { verb, run: run.id }, { signal }).catch((error: unknown) => {
    host.logger.debug("the machine does not answer", { machine: member.name, error });
  });
}

/** The leader that has confirmed the order may have died before it told the machine, and its vote with it. So the last check is the teller's. */
async function tell(attempt: Attempt): Promise<Result> {
  const name = presentName(attempt.run);
  const result = await confirm(attempt);
  if (attempt.isLate) {
    const reason = result.type === "waiting" ? result.reason : "it was not told within the timeout";
    return { type: "failed", reason: `${name} was not rebooted: ${reason}` };
  }
  if (result.type === "waiting") return result;
  await askPresent(attempt, "reboot");
  return waiting(`waiting for ${name} to shut down`);
}

async function reboot(attempt: Attempt): Promise<Result> {
  const { run, isLate } = attempt;
  const { name = "", bootId = "" } = run.targets[0] ?? {};
  const answer = await askPresent(attempt, "inspect");
  const within = `within ${formatSpan(run.timeoutMs)}`;
  if (answer === undefined)
    return waiting(isLate ? `${name} has not returned ${within} of its reboot` : `waiting for ${name} to return`);
  if (answer.bootId !== bootId) return done;
  if (!answer.hasBegun) return tell(attempt);
  if (isLate) return waiting(`${name} has not rebooted ${within} of the order`);
  return answer.obstacle === undefined
    ? waiting(`waiting for ${name} to shut down`)
    : { type: "failed", reason: `${name} ${answer.obstacle}` };
}

async function recover(attempt: Attempt): Promise<Result> {
  const missing = await attempt.moves.missing(attempt.run.before ?? null, attempt);
  return missing.length === 0 ? done : waiting(`waiting for ${someOf(missing)}`);
}

async function awaitReturn(attempt: Attempt): Promise<Result> {
  if (!attempt.host.nodes.list().some(({ name }) => name === presentName(attempt.run)))
    return { type: "skipped", reason: "it has been removed" };
  const answer = await askPresent(attempt, "inspect");
  if (answer !== undefined && answer.bootId !== attempt.run.targets[0]?.bootId) return recover(attempt);
  return waiting(`waiting for ${presentName(attempt.run)} to ${answer === undefined ? "return" : "reboot"}`);
}

export async function attemptStep(attempt: Attempt): Promise<Result> {
  const { moves, run } = attempt;
  const { first = null, before = null } = run;
  switch (run.step) {
    case "check":
      return check(attempt);
    case "vacate":
      return vacate(attempt);
    case "confirm":
      return confirm(attempt);
    case "reboot":
      return reboot(attempt);
    case "admit":
      await moves.admit(presentName(run), before, attempt);
      return done;
    case "undo":
      await moves.undo(attempt);
      return done;
    case "recover":
      return recover(attempt);
    case "await":
      return awaitReturn(attempt);
    case "spread":
      return afterMoves(attempt, moves.spread(first, attempt), "the apps were not spread");
    case "over":
      return done;
  }
}
