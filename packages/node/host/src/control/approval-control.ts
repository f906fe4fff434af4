import type { ClusterMember } from "@revoada/formation";
import { type ApprovalAttestor, parseNodeId } from "@revoada/fabric";
import type { CommandRegistry } from "@revoada/service-kit/internal";
import * as methods from "./methods.ts";
import type { OperatorReport } from "./reports.ts";

const timeoutMs = 20_000;

/** Registers the control methods for operator approvals. They carry signatures, never private keys. */
export function registerApprovalControl(
  commands: CommandRegistry,
  cluster: ClusterMember,
  attestor: ApprovalAttestor,
): void {
  commands.answer(methods.pendingOrders, async () => {
    const { waiting, dropped } = await cluster.pending({ timeoutMs });
    return {
      cluster: cluster.origin().genesis.clusterId,
      waiting: waiting.map(({ statement, ...rest }) => ({ ...rest, statement: attestor.encodeApproval(statement) })),
      dropped: dropped.map(({ statement, ...rest }) => ({ ...rest, statement: attestor.encodeApproval(statement) })),
    };
  });
  commands.answer(methods.approve, async ({ statement, ...approval }) => ({
    generation: await cluster.approve(attestor.readApproval(statement), approval, { timeoutMs }),
  }));
  commands.answer(methods.cosign, async ({ cosignature }) => {
    await cluster.cosign(cosignature, { timeoutMs });
    return { signedHeight: cluster.chainHeads()?.operatorSigned?.height ?? 0 };
  });
  commands.answer(methods.listOperators, () => describeOperators(cluster));
  commands.answer(methods.orderOperatorKey, async ({ verb, key }) => ({
    generation: await cluster.orderKey(verb, parseNodeId(key, "operator.key"), { timeoutMs }),
  }));
}

function describeOperators(cluster: ClusterMember): OperatorReport {
  const { operators } = cluster.formation();
  const heads = cluster.chainHeads();
  const keys = [...(operators ?? [])].map(([key, since]) => ({ key, since: Number(since) }));
  return {
    keys: keys.toSorted((a, b) => a.since - b.since || (a.key < b.key ? -1 : 1)),
    height: heads?.head.height ?? 0,
    sealedHeight: heads?.sealed.height ?? 0,
    signedHeight: heads?.operatorSigned?.height ?? 0,
  };
}
