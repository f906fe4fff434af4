/** The node's own methods on the control socket, for the daemon and its clients. Every command loads this module, so it imports little but types. */
import type { CredentialLine, EncryptionReport, KeyReport, RevocationReport } from "@revoada/access";
import type { keyKinds } from "@revoada/access/internal";
import {
  type FabricStrategy,
  type MethodAudit,
  type OperatorSignature,
  parseNodeId,
  parseStrategy,
} from "@revoada/fabric";
import { describeValue, maxSwitchMs } from "@revoada/fabric/internal";
import type { shiftRoles, shiftVerbs } from "@revoada/formation/internal";
import {
  type Command,
  defineCommand,
  defineStreamCommand,
  type Schema,
  type SchemaBuilder,
  type StreamCommand,
} from "@revoada/service-kit/internal/command";
import { auditFields, auditVerb, dayMs } from "@revoada/utils";
import type { AuditReport, AuditSearch } from "../audit/report.ts";
import type { CoreStatus, FormationReport } from "../monitoring/status.ts";
import type { MethodReport } from "../service-set.ts";
import type { ChainReport, ExplainReport } from "./chain-report.ts";
import type {
  ArchiveReport,
  DeclarationReport,
  HealthReport,
  NodeIdentity,
  OperatorReport,
  PendingReport,
  ProgressReport,
  ShiftReport,
  SwitchReport,
  TokenLine,
} from "./reports.ts";

/** Fields that may be absent or undefined. */
type Optional<Fields> = { readonly [Name in keyof Fields]?: Fields[Name] | undefined };

type Timeout = Optional<{ timeoutMs: number }>;

/** The subject and lifetime of a user's token. */
export interface UserOrder {
  readonly user: string;
  readonly groups: readonly string[];
  readonly ttlMs: number;
}

/** A {@link UserOrder} that leaves the groups and the lifetime to defaults. */
export type CredentialOrder = Pick<UserOrder, "user"> & Optional<Omit<UserOrder, "user">>;

/** Names the credentials to revoke: by their ids, by their user, or by a text that holds one. */
export type Revocation =
  | { readonly by: "ids"; readonly ids: readonly string[] }
  | { readonly by: "user"; readonly user: string }
  | { readonly by: "text"; readonly text: string };

/** A role change that an operator asks for. */
export interface ShiftOrder<Verb = (typeof shiftVerbs)[number], Role = (typeof shiftRoles)[number]> {
  readonly verb: Verb;
  readonly node: string;
  readonly role?: Role | undefined;
  readonly dryRun?: boolean | undefined;
}

export type TokenOrder<Role = (typeof shiftRoles)[number]> = Optional<{
  ttlMs: number;
  uses: number;
  label: string;
  role: Role;
  fullRights: boolean;
}>;
export type SwitchOrder = Optional<{
  topology: string;
  minNodes: number;
  strategy: FabricStrategy;
  withinMs: number;
  dryRun: boolean;
}>;
export type KubeconfigOrder = Optional<UserOrder>;
export type ArchiveOrder = Optional<{ to: string; keep: number; dryRun: boolean }>;
export type ExportOrder = Optional<{ signed: boolean; from: number; to: number }>;

// The packages that own these lists are too large to load here. The compiler keeps the copies equal.
const roles: typeof shiftRoles = ["master", "worker", "observer"];
const verbs: typeof shiftVerbs = ["promote", "demote", "reassign", "cordon", "quarantine", "restore", "drain"];
const signingKeys: typeof keyKinds = ["authority", "token-key"];

const yearMs = 365 * dayMs;
const maxNameLength = 1024;
/** For what monitors and waiting commands ask again and again. */
const unrecorded: MethodAudit = { skips: () => true };

function expecting(what: string): (issue: { readonly input: unknown }) => string {
  return ({ input }) => `expected ${what}, got ${describeValue(input)}`;
}

function wholeNumber(v: SchemaBuilder, least: number, most?: number) {
  const message = expecting(`a whole number from ${least}${most === undefined ? "" : ` to ${most}`}`);
  return v.pipe(
    v.number(message),
    v.safeInteger(message),
    v.minValue(least, message),
    v.maxValue(most ?? Infinity, message),
  );
}

function duration(v: SchemaBuilder, leastMs: number, mostMs: number, what: string) {
  const message = expecting(`${what}, in milliseconds`);
  return v.pipe(v.number(message), v.minValue(leastMs, message), v.maxValue(mostMs, message));
}

function oneOf<const Choices extends readonly string[]>(v: SchemaBuilder, choices: Choices) {
  return v.picklist(choices, expecting(`one of ${choices.join(", ")}`));
}

const flag = (v: SchemaBuilder) => v.optional(v.boolean());
const timeoutField = (v: SchemaBuilder) => ({ timeoutMs: v.optional(wholeNumber(v, 1, 600_000)) });
/** Whatever is no text counts as an empty one, which the handler refuses without quoting it. */
const secretText = (v: SchemaBuilder) => v.fallback(v.string(), "");

function userFields(v: SchemaBuilder) {
  const message = expecting("a name");
  return {
    user: v.pipe(v.string(message), v.nonEmpty(message), v.maxLength(maxNameLength, message)),
    groups: v.optional(v.array(v.string())),
    ttlMs: v.optional(duration(v, 60_000, 10 * yearMs, "a minute to ten years")),
  };
}

function credentialFields(v: SchemaBuilder) {
  const fields = userFields(v);
  const isPerson = (user: string): boolean => !user.startsWith("system:serviceaccount:");
  return {
    ...fields,
    user: v.pipe(fields.user, v.check(isPerson, expecting("no service account; use kubectl create token"))),
  };
}

/** Defines `status`, whose result has the fields that the node's features add. */
export function defineStatus<Status extends CoreStatus>(): Command<void, Status> {
  return defineCommand({ name: "status", audit: unrecorded });
}

export const health: Command<void, HealthReport> = defineCommand({ name: "health", audit: unrecorded });
export const formation: Command<void, FormationReport> = defineCommand({ name: "formation", audit: unrecorded });
export const identity: Command<void, NodeIdentity> = defineCommand({ name: "identity" });
export const declaration: Command<void, DeclarationReport> = defineCommand({ name: "declaration" });

export const stateHash: Command<void, { readonly appliedIndex: number; readonly hash: string }> = defineCommand({
  name: "stateHash",
});

export const serviceMethods: Command<void, readonly MethodReport[]> = defineCommand({
  name: "service.methods",
  audit: unrecorded,
});

export const explainNode: Command<{ readonly node: string }, ExplainReport> = defineCommand({
  name: "formation.explain",
  inputName: "explain",
  input: (v) => v.strictObject({ node: v.string() }),
});

export const proposeShift: Command<ShiftOrder<string, string>, ShiftReport, ShiftOrder> = defineCommand<
  ShiftOrder<string, string>,
  ShiftReport,
  ShiftOrder
>({
  name: "formation.propose",
  audit: { input: auditVerb("formation", auditFields("node", "role")) },
  inputName: "shift",
  input: (v) =>
    v.strictObject({ verb: oneOf(v, verbs), node: v.string(), role: v.optional(oneOf(v, roles)), dryRun: flag(v) }),
});

export const switchDeclaration: Command<SwitchOrder, SwitchReport> = defineCommand<SwitchOrder, SwitchReport>({
  name: "formation.switch",
  audit: ["topology"],
  inputName: "switch",
  input: (v) =>
    v.strictObject({
      topology: v.optional(v.pipe(v.string(), v.maxLength(214))),
      minNodes: v.optional(v.number()),
      strategy: v.optional(
        v.pipe(
          v.unknown(),
          v.transform((given) => parseStrategy(given, "switch.strategy")),
        ),
      ),
      withinMs: v.optional(wholeNumber(v, 1, maxSwitchMs)),
      dryRun: flag(v),
    }),
});

/** Lists the shifts above the generation `after`. */
export const switchProgress: Command<{ readonly after: number }, ProgressReport> = defineCommand({
  name: "formation.progress",
  audit: unrecorded,
  inputName: "progress",
  input: (v) => v.strictObject({ after: v.number() }),
});

export const createToken: Command<TokenOrder<string>, { readonly token: string }, TokenOrder> = defineCommand<
  TokenOrder<string>,
  { readonly token: string },
  TokenOrder
>({
  name: "token.create",
  restricted: "refuse",
  action: "create tokens",
  audit: ["role"],
  inputName: "token",
  input: (v) =>
    v.strictObject({
      ttlMs: v.optional(wholeNumber(v, 1, yearMs)),
      uses: v.optional(wholeNumber(v, 1, 1_000_000)),
      label: v.optional(v.string()),
      role: v.optional(v.picklist(roles, expecting("master, worker or observer"))),
      fullRights: flag(v),
    }),
});

export const listTokens: Command<void, { readonly tokens: readonly TokenLine[] }> = defineCommand({
  name: "token.list",
});

export const revokeToken: Command<{ readonly id: string }, { readonly revoked: string }> = defineCommand({
  name: "token.revoke",
  restricted: "refuse",
  action: "revoke tokens",
  audit: { result: auditFields("revoked") },
  inputName: "token",
  input: (v) => v.strictObject({ id: v.string() }),
});

export const removeNode: Command<
  { readonly node: string } & Timeout,
  { readonly removed: string; readonly mayStillRun?: boolean }
> = defineCommand({
  name: "node.remove",
  audit: ["node"],
  inputName: "node",
  input: (v) => v.strictObject({ node: v.string(), ...timeoutField(v) }),
});

/** Restricts the named nodes, or all that have a role limit. */
export const restrictNodes: Command<
  { readonly nodes: readonly string[] | "all" },
  { readonly restricted: readonly string[] }
> = defineCommand({
  name: "node.restrict",
  restricted: "refuse",
  action: "restrict nodes",
  audit: ["nodes"],
  inputName: "node",
  input: (v) =>
    v.strictObject({ nodes: v.union([v.literal("all"), v.array(v.string())], expecting('a list, or "all"')) }),
});

/** Answers true if the node needed the token to be a member again. It must then be restarted. */
export const rejoin: Command<Optional<{ token: string }>, boolean> = defineCommand({
  name: "node.rejoin",
  inputName: "rejoin",
  input: (v) => v.strictObject({ token: v.optional(secretText(v)) }),
});

export const leave: Command<Timeout, { readonly left: boolean }> = defineCommand({
  name: "leave",
  input: (v) => v.strictObject(timeoutField(v)),
});

export const rotateKey: Command<Timeout, { readonly from: string; readonly to: string }> = defineCommand({
  name: "key.rotate",
  audit: { result: auditFields("to") },
  inputName: "key",
  input: (v) => v.strictObject(timeoutField(v)),
});

export const showChain: Command<void, ChainReport> = defineCommand({ name: "chain.show" });

export const exportChain: StreamCommand<ExportOrder, Uint8Array> = defineStreamCommand({
  name: "chain.export",
  inputName: "export",
  input: (v) =>
    v.strictObject({ signed: flag(v), from: v.optional(wholeNumber(v, 1)), to: v.optional(wholeNumber(v, 1)) }),
});

export const archiveChain: Command<ArchiveOrder, ArchiveReport> = defineCommand({
  name: "chain.archive",
  audit: ["to"],
  inputName: "archive",
  input: (v) => v.strictObject({ to: v.optional(v.string()), keep: v.optional(v.number()), dryRun: flag(v) }),
});

export const pendingOrders: Command<void, PendingReport> = defineCommand({ name: "chain.pending" });

/** An operator's signature, and what it signs, in canonical bytes. */
export interface Approval extends OperatorSignature {
  readonly statement: Uint8Array;
}

export const approve: Command<Approval, { readonly generation: number }> = defineCommand<
  Approval,
  { readonly generation: number }
>({
  name: "chain.approve",
  audit: ["operator"],
  inputName: "approval",
  input: (v) =>
    v.strictObject({
      statement: v.instance(Uint8Array),
      operator: v.pipe(
        v.unknown(),
        v.transform((given) => parseNodeId(given, "approval.operator")),
      ),
      signature: v.instance(Uint8Array),
    }),
});

export const cosign: Command<{ readonly cosignature: Uint8Array }, { readonly signedHeight: number }> = defineCommand({
  name: "chain.cosign",
  inputName: "cosignature",
  input: (v) => v.strictObject({ cosignature: v.instance(Uint8Array) }),
});

export const listOperators: Command<void, OperatorReport> = defineCommand({ name: "operator.list" });

export const orderOperatorKey: Command<
  { readonly verb: "enrol" | "revoke"; readonly key: string },
  { readonly generation: number }
> = defineCommand({
  name: "operator.order",
  audit: { input: auditVerb("operator", auditFields("key")) },
  inputName: "operator",
  input: (v) => v.strictObject({ verb: oneOf(v, ["enrol", "revoke"]), key: v.string() }),
});

/** Also checks the order that a program gives to its own node. */
export const kubeconfigOrder: Schema<unknown, KubeconfigOrder> = (v) => v.partial(v.strictObject(userFields(v)));

export const kubeconfig: Command<KubeconfigOrder, { readonly kubeconfig: string }> = defineCommand({
  name: "kubeconfig",
  audit: ["user", "groups"],
  input: kubeconfigOrder,
});

export const credentialStatus: Command<void, KeyReport> = defineCommand({ name: "credential.status" });
export const retireSigningKeys: Command<void, KeyReport> = defineCommand({ name: "credential.retire" });

export const listCredentials: Command<void, { readonly credentials: readonly CredentialLine[] }> = defineCommand({
  name: "credential.list",
});

export const certificateAuthority: Command<void, { readonly certificate: string }> = defineCommand({
  name: "credential.authority",
});

/** Says what to rotate after the removal of the node whose id has this prefix, by default this node. */
export const removalWarning: Command<string | undefined, string | null> = defineCommand<
  string | undefined,
  string | null
>({
  name: "credential.removalWarning",
  input: (v) => v.fallback(v.optional(v.string()), undefined),
});

export const createCredential: Command<
  CredentialOrder & Optional<{ audiences: readonly string[] }>,
  { readonly token: string; readonly expiresMs: number; readonly id: unknown }
> = defineCommand({
  name: "credential.create",
  audit: ["user", "groups"],
  inputName: "credential",
  input: (v) => v.strictObject({ ...credentialFields(v), audiences: v.optional(v.array(v.string())) }),
});

/** Takes a certificate request, and answers with certificates, all in PEM. */
export const signCertificate: Command<
  CredentialOrder & { readonly request: string },
  { readonly certificate: string; readonly authority: string }
> = defineCommand({
  name: "credential.sign",
  audit: ["user", "groups"],
  inputName: "credential",
  input: (v) =>
    v.strictObject({ ...credentialFields(v), request: v.pipe(v.string(), v.nonEmpty(), v.maxLength(16_384)) }),
});

export const revokeCredentials: Command<Revocation, RevocationReport> = defineCommand<Revocation, RevocationReport>({
  name: "credential.revoke",
  audit: ["user", "ids"],
  inputName: "credential",
  input: (v) =>
    v.variant("by", [
      v.strictObject({ by: v.literal("ids"), ids: v.optional(v.array(v.string()), []) }),
      v.strictObject({ by: v.literal("user"), user: userFields(v).user }),
      v.strictObject({ by: v.literal("text"), text: secretText(v) }),
    ]),
});

interface Rotation<Key> {
  /** Default: both. */
  readonly key?: Key | undefined;
  readonly overlapMs: number;
}

export const rotateSigningKeys: Command<
  Rotation<string>,
  KeyReport,
  Rotation<(typeof keyKinds)[number]>
> = defineCommand<Rotation<string>, KeyReport, Rotation<(typeof keyKinds)[number]>>({
  name: "credential.rotate",
  audit: ["key"],
  inputName: "credential",
  input: (v) =>
    v.strictObject({ key: v.optional(oneOf(v, signingKeys)), overlapMs: duration(v, 0, yearMs, "at most a year") }),
});

export const encryptionStatus: Command<void, EncryptionReport> = defineCommand({ name: "encryption.status" });
export const rotateEncryptionKey: Command<void, EncryptionReport> = defineCommand({ name: "encryption.rotate" });

/** Takes the text of a key file. */
export const importEncryptionKeys: Command<string, EncryptionReport> = defineCommand<string, EncryptionReport>({
  name: "encryption.import",
  input: secretText,
});

/** Answers in pages, of which the last names the nodes. The audit log parses the search, as it does for peers and programs. */
export const searchAudit: StreamCommand<AuditSearch, AuditReport, unknown> = defineStreamCommand<
  AuditSearch,
  AuditReport,
  unknown
>({
  name: "audit.show",
  input: (v) => v.unknown(),
});

/** Only leaves a record: a login link is a file that the command writes itself. */
export const recordLoginLink: Command<Optional<Omit<UserOrder, "ttlMs">>, null> = defineCommand({
  name: "ui.link",
  audit: ["user", "groups"],
});
