/** A command that replaces the files of a Compose project's claim is one of the operations of that project. */
import type { ClaimName } from "@revoada/pod-host/internal/volumes";
import {
  awaitTurn,
  catalogLeases,
  describeOperation,
  type HeldProject,
  holdProject,
  isProject,
  runningOperation,
} from "@revoada/workload/internal/objects";
import type { CommandContext } from "./context.ts";

/** Rejects with `COMPOSE_BUSY` as {@link holdProjectOf} would, and takes nothing. Resolves with a line about the operation that it would end. */
export async function checkTurn(
  context: CommandContext,
  { namespace }: ClaimName,
  takesOver: boolean,
): Promise<string | undefined> {
  const { signal } = context;
  const leases = catalogLeases(context, namespace);
  await awaitTurn(leases, { takesOver, signal });
  const running = await runningOperation(leases, signal);
  return running && `this ends ${describeOperation(running)}`;
}

/** Takes the lease of the claim's project, if it has one. Rejects with `COMPOSE_BUSY`. */
export async function holdProjectOf(
  context: CommandContext,
  { namespace }: ClaimName,
  what: string,
  takesOver: boolean,
): Promise<HeldProject | undefined> {
  if (!(await isProject(context, namespace))) return undefined;
  const own = { what, who: `an operator on node ${context.node.name}` };
  return holdProject(context, namespace, own, { takesOver, signal: context.signal });
}

/** Returns a context whose signal also aborts when the lease is lost. */
export function untilDisplaced(context: CommandContext, held: HeldProject | undefined): CommandContext {
  return held === undefined ? context : { ...context, signal: AbortSignal.any([context.signal, held.signal]) };
}
