/** The control methods behind `revoada volume history`, `snapshot` and `rollback`. */
import type { PlainValue } from "@revoada/fabric";
import { parseClaimName } from "@revoada/pod-host/internal/volumes";
import { FieldReader } from "@revoada/utils";
import type { History, HistoryPoint, PastRollback } from "@revoada/workload/internal/objects";
import { amount } from "../core/parsers.ts";
import type { CommandContext } from "./context.ts";
import { listPoints, takePoint } from "./points.ts";
import { checkTurn, holdProjectOf, untilDisplaced } from "./project-lease.ts";
import { checkRollback } from "./rollback-check.ts";
import { rollbackSteps } from "./rollback.ts";

const limits = { maxLength: 200 };

export function answerHistory(context: CommandContext, parameters: PlainValue): Promise<History> {
  const fields = new FieldReader(parameters, "history");
  const claim = fields.read("claim", parseClaimName);
  fields.finish();
  return listPoints(context, claim);
}

export function answerSnapshot(context: CommandContext, parameters: PlainValue): Promise<HistoryPoint> {
  const fields = new FieldReader(parameters, "snapshot");
  const claim = fields.read("claim", parseClaimName);
  const note = fields.take("note") === undefined ? undefined : fields.string("note", limits);
  fields.finish();
  return takePoint(context, claim, { reason: "manual", note });
}

/** Yields lines for the operator, and then the rollback. A dry run yields only the operation that it would end. */
export async function* streamRollback(
  context: CommandContext,
  parameters: PlainValue,
): AsyncGenerator<string | PastRollback, void> {
  const fields = new FieldReader(parameters, "rollback");
  const claim = fields.read("claim", parseClaimName);
  const order = { to: fields.read("to", amount), id: fields.string("id", limits) };
  const isDryRun = fields.boolean("dryRun", false);
  const takesOver = fields.boolean("takeOver", false);
  fields.finish();
  if (isDryRun) {
    const ending = await checkTurn(context, claim, takesOver);
    await checkRollback(context, claim, order.to);
    return yield* ending === undefined ? [] : [ending];
  }
  await using held = await holdProjectOf(context, claim, "volume rollback", takesOver);
  const fenced = held && { alongside: async () => ({ expect: [await held.fence()], writes: [] }) };
  const { atMs, to, undo } = yield* rollbackSteps(untilDisplaced(context, held), claim, { ...order, ...fenced });
  yield { atMs, to, undo };
}
