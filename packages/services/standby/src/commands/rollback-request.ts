/** `revoada volume rollback`: a rollback under the lease of the claim's project, or its dry run. */
import type { PastRollback } from "@revoada/workload/internal/objects";
import type { RollbackRequest } from "../methods.ts";
import type { CommandContext } from "./context.ts";
import { checkTurn, holdProjectOf, untilDisplaced } from "./project-lease.ts";
import { checkRollback } from "./rollback-check.ts";
import { rollbackSteps } from "./rollback.ts";

export async function* streamRollback(
  context: CommandContext,
  { claim, dryRun = false, takeOver = false, ...order }: RollbackRequest,
): AsyncGenerator<string | PastRollback, void> {
  if (dryRun) {
    const ending = await checkTurn(context, claim, takeOver);
    await checkRollback(context, claim, order.to);
    return yield* ending === undefined ? [] : [ending];
  }
  await using held = await holdProjectOf(context, claim, "volume rollback", takeOver);
  const fenced = held && { alongside: async () => ({ expect: [await held.fence()], writes: [] }) };
  const { atMs, to, undo } = yield* rollbackSteps(untilDisplaced(context, held), claim, { ...order, ...fenced });
  yield { atMs, to, undo };
}
