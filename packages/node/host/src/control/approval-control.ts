import type { ClusterMember } from "@revoada/formation";
import { type ApprovalAttestor, type NodeId, type OperatorSignature, parseNodeId } from "@revoada/fabric";
import type { DroppedShift, WaitingShift } from "@revoada/formation/internal";
import { FieldReader } from "@revoada/utils";
import type { Answer } from "./plain.ts";

/** The result of `chain.pending`. Statements are canonical bytes. */
export interface PendingReport {
  readonly cluster: string;
  readonly waiting: readonly Encoded<WaitingShift>[];
  /** The last orders that waited and were dropped, and why. */
  readonly dropped: readonly Encoded<DroppedShift>[];
}

type Encoded<Shift> = Omit<Shift, "statement"> & { readonly statement: Uint8Array };

/** The result of `operator.list`. */
export interface OperatorReport {
  /** The active keys and the height at which each was enrolled. */
  readonly keys: readonly { readonly key: NodeId; readonly since: number }[];
  readonly height: number;
  readonly sealedHeight: number;
  /** The highest block signed by an operator. */
  readonly signedHeight: number;
}

const timeoutMs = 20_000;

/** Registers the control methods for operator approvals. They carry signatures, never private keys. */
export function registerApprovalControl(answer: Answer, cluster: ClusterMember, attestor: ApprovalAttestor): void {
  answer("chain.pending", async (): Promise<PendingReport> => {
    const { waiting, dropped } = await cluster.pending({ timeoutMs });
    return {
      cluster: cluster.origin().genesis.clusterId,
      waiting: waiting.map(({ statement, ...rest }) => ({ ...rest, statement: attestor.encodeApproval(statement) })),
      dropped: dropped.map(({ statement, ...rest }) => ({ ...rest, statement: attestor.encodeApproval(statement) })),
    };
  });
  answer("chain.approve", async (parameters) => {
    const fields = new FieldReader(parameters ?? {}, "approval");
    const statement = fields.bytes("statement");
    const approval: OperatorSignature = {
      operator: parseNodeId(fields.take("operator"), "approval.operator"),
      signature: fields.bytes("signature"),
    };
    fields.finish();
    return { generation: await cluster.approve(attestor.readApproval(statement), approval, { timeoutMs }) };
  });
  answer("chain.cosign", async (parameters) => {
    const fields = new FieldReader(parameters ?? {}, "cosignature");
    const cosignature = fields.bytes("cosignature");
    fields.finish();
    await cluster.cosign(cosignature, { timeoutMs });
    return { signedHeight: cluster.chainHeads()?.operatorSigned?.height ?? 0 };
  });
  answer("operator.list", (): OperatorReport => describeOperators(cluster));
  answer("operator.order", async (parameters) => {
    const fields = new FieldReader(parameters ?? {}, "operator");
    const verb = fields.oneOf("verb", ["enrol", "revoke"]);
    const key = parseNodeId(fields.take("key"), "operator.key");
    fields.finish();
    return { generation: await cluster.orderKey(verb, key, { timeoutMs }) };
  });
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
