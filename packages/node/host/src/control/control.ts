import { isAbsolute } from "node:path";
import { exportChainOf } from "@revoada/attest-blake3";
import {
  type ArchivedSegment,
  type Attestor,
  type Control,
  InvalidValueError,
  type JoinToken,
  type LimitedRole,
  type NodeId,
  type PlainValue,
  type ServiceProblem,
} from "@revoada/fabric";
import type { ChainLimits, ClusterMember } from "@revoada/formation";
import type { BrokenInvariant, ClusterHealth } from "@revoada/formation/internal";
import { defaultKeepBlocks } from "@revoada/formation/internal/defaults";
import { FieldReader } from "@revoada/utils";
import { tokenDefaults } from "../defaults.ts";
import { problemFields } from "../monitoring/problems.ts";
import { type CoreStatus, describeFormation } from "../monitoring/status.ts";
import type { NodeServices } from "../node-services.ts";
import { registerAccessControl } from "./access-control.ts";
import { registerApprovalControl } from "./approval-control.ts";
import { type BlockLine, type ChainReport, describeChain, type ExplainReport } from "./chain-report.ts";
import { membersOf, registerOperatorControl, requireUnlimited, resolveNode } from "./operator-control.ts";
import { answerOn, wholeNumber } from "./plain.ts";
import { registerSwitchControl, type SwitchHost } from "./switch-control.ts";

/** The dependencies of the control methods. */
export interface ControlHost extends SwitchHost {
  readonly attestor: Attestor;
  readonly services: NodeServices;
  readonly status: () => CoreStatus;
  /** Resolves with true if the node needed the token to be a member again. It must then be restarted. */
  readonly rejoin: (token: JoinToken) => Promise<boolean>;
  /** Leaves the cluster and stops the node. */
  readonly leave: (options: { readonly timeoutMs: number }) => Promise<void>;
  /** Commits the next key and stops the node for a restart. */
  readonly rotateKey: (options: { readonly timeoutMs: number }) => Promise<NodeId>;
  /** The archive in the given directory, else the configured one, if any. */
  readonly archiveTo: (directory: string | undefined) => ChainLimits | undefined;
  /** Wall time, for checking token expiry. */
  readonly wallMs: () => number;
}

/** The chunk size for streaming a chain. */
const chainPieceBytes = 256 * 1024;
const defaultLeaveTimeoutMs = 60_000;
const maxTokenTtlMs = 365 * 24 * 3_600_000;
const maxTokenUses = 1_000_000;

/** Registers the node's control methods. */
export function registerControl(control: Control, host: ControlHost): void {
  const { cluster } = host;
  const answer = answerOn(control);
  answer("status", () => host.status());
  answer("health", (): HealthReport => {
    const health = describeHealth(cluster, host.services.certificateProblems());
    const problems = host.services.set.problems();
    return { ...health, ...problemFields(problems), ok: health.ok && !problems.some((one) => one.failsHealth) };
  });
  answer("service.methods", () => host.services.set.methods());
  answer("formation", () => describeFormation(cluster.formation()));
  answer("identity", () => identityOf(host));
  answer("stateHash", () => cluster.stateHash());
  answer("chain.show", () => describe(host, cluster.sealedChain().parts()));
  answer("formation.explain", (parameters): ExplainReport => {
    const fields = new FieldReader(parameters ?? {}, "explain");
    const given = fields.take("node");
    fields.finish();
    const origin = cluster.origin();
    const { blocks, archivedHeight, nodes } = describe(host, cluster.chainParts());
    const known = new Set([origin.genesis.founder as string, ...nodes, ...blocks.map(({ node }) => node)]);
    const node = resolveNode(given, known, membersOf(cluster));
    // A switch names a node but does not change its role.
    const moves = ({ verb }: BlockLine): boolean => !["declare", "confirm", "revert"].includes(verb);
    return { node, archivedHeight, blocks: blocks.filter((block) => block.node === node && moves(block)) };
  });
  control.register("chain.export", (parameters) => pieces(exportedChain(host, parameters)));
  answer("token.create", (parameters, signal) => createToken(host, parameters, signal));
  registerAccessControl(answer, host.services, cluster.origin().genesis.clusterId);
  registerOperatorControl(answer, host);
  registerSwitchControl(answer, host);
  answer("chain.archive", (parameters, signal) => archive(host, parameters, signal));
  registerApprovalControl(answer, cluster, host.attestor);
  answer("node.rejoin", (parameters) => host.rejoin(tokenOf(host, parameters)));
  answer("leave", async (parameters) => {
    const fields = new FieldReader(parameters ?? {}, "leave");
    const timeoutMs = wholeNumber(fields, "timeoutMs", defaultLeaveTimeoutMs, 600_000);
    fields.finish();
    await host.leave({ timeoutMs });
    return { left: true };
  });
  answer("key.rotate", async (parameters) => {
    const fields = new FieldReader(parameters ?? {}, "key");
    const timeoutMs = wholeNumber(fields, "timeoutMs", defaultLeaveTimeoutMs, 600_000);
    fields.finish();
    const { id } = host.attestor.identity;
    return { from: id, to: await host.rotateKey({ timeoutMs }) };
  });
}

function tokenOf({ attestor }: ControlHost, parameters: unknown): JoinToken {
  const fields = new FieldReader(parameters ?? {}, "rejoin");
  const token = fields.take("token");
  fields.finish();
  return attestor.decodeToken(typeof token === "string" ? token : "");
}

function describe({ cluster, attestor }: ControlHost, parts: ReturnType<ClusterMember["chainParts"]>): ChainReport {
  const { clusterId } = cluster.origin().genesis;
  const signedHeight = cluster.chainHeads()?.operatorSigned?.height;
  return describeChain(attestor, clusterId, parts, (command) => cluster.decisionOf(command), signedHeight);
}

async function createToken(
  host: ControlHost,
  parameters: PlainValue,
  signal: AbortSignal,
): Promise<{ readonly token: string }> {
  const fields = new FieldReader(parameters ?? {}, "token");
  const ttlMs = wholeNumber(fields, "ttlMs", tokenDefaults.ttlMs, maxTokenTtlMs);
  const uses = wholeNumber(fields, "uses", tokenDefaults.uses, maxTokenUses);
  const label = fields.take("label");
  const role = fields.take("role");
  const fullRights = fields.boolean("fullRights", false);
  fields.finish();
  if (label !== undefined && typeof label !== "string")
    throw new InvalidValueError(fields.at("label"), label, "a text");
  const limits = role === undefined ? {} : limitOf(role, fields.at("role"));
  if (fullRights && limits.limitedTo === undefined)
    throw new InvalidValueError(fields.at("role"), role, "worker or observer: other nodes always have full rights");
  requireUnlimited(host.cluster, "create tokens");
  const named = label === undefined ? {} : { label };
  if (limits.limitedTo !== undefined && !fullRights) await host.cluster.rights().enforce(signal);
  const created = await host.cluster.createToken({ ttlMs, uses, signal, fullRights, ...named, ...limits });
  return { token: host.attestor.encodeToken(created) };
}

/** A token's role limit. `master` means no limit. */
function limitOf(role: unknown, path: string): { readonly limitedTo?: LimitedRole } {
  if (role === "master") return {};
  if (role === "worker" || role === "observer") return { limitedTo: role };
  throw new InvalidValueError(path, role, "master, worker or observer");
}

/** The result of `health`: each layer's status and the first violated invariant. */
export interface HealthReport extends ClusterHealth {
  readonly ok: boolean;
  readonly broken?: BrokenInvariant;
  /** What the node's services report; absent if nothing. */
  readonly problems?: readonly ServiceProblem[];
  /** The first of them that is about backups and fails health. */
  readonly backup?: string;
  /** Certificates of this node that are not valid, or soon will not be. */
  readonly certificates?: readonly string[];
}

export function describeHealth(cluster: ClusterMember, certificates: readonly string[]): HealthReport {
  const health = cluster.health();
  const broken = cluster.check();
  const ok = health.running && broken === undefined && health.condition !== "no-quorum" && certificates.length === 0;
  return {
    ok,
    ...health,
    ...(broken === undefined ? {} : { broken }),
    ...(certificates.length === 0 ? {} : { certificates }),
  };
}

/** The result of `chain.archive`, which archives one segment. */
export interface ArchiveReport {
  readonly place: string;
  readonly keepBlocks: number;
  readonly sealedHeight: number;
  /** The blocks up to here are archived and dropped. */
  readonly archivedHeight: number;
  /** Absent if there was too little to archive. */
  readonly segment?: ArchivedSegment;
}

async function archive(
  { cluster, archiveTo }: ControlHost,
  parameters: PlainValue,
  signal: AbortSignal,
): Promise<ArchiveReport> {
  const fields = new FieldReader(parameters ?? {}, "archive");
  const to = fields.take("to");
  const keep = fields.take("keep");
  const dryRun = fields.boolean("dryRun", false);
  fields.finish();
  if (to !== undefined && (typeof to !== "string" || !isAbsolute(to)))
    throw new InvalidValueError("archive.to", to, "an absolute directory path");
  const limits = archiveTo(to);
  if (limits === undefined)
    throw new InvalidValueError("archive.to", to, "a directory, by --to or by the setting chainArchiveDir");
  const keepBlocks = keep ?? limits.keepBlocks ?? defaultKeepBlocks;
  if (typeof keepBlocks !== "number" || !Number.isSafeInteger(keepBlocks) || keepBlocks < 16)
    throw new InvalidValueError("archive.keep", keepBlocks, "a whole number from 16");
  const segment = await cluster.archive({ sink: limits.sink, keepBlocks, partial: true, dryRun }, { signal });
  const { sealedHeight, firstKeptHeight } = cluster.health().chain;
  const facts = { place: limits.sink.place, keepBlocks, sealedHeight, archivedHeight: firstKeptHeight - 1 };
  return segment === undefined ? facts : { ...facts, segment };
}

function identityOf(host: ControlHost): unknown {
  const { id, cluster, declaration, generation, dataDir } = host.status();
  return { node: id, cluster, declaration, storeId: host.cluster.origin().storeId, generation, dataDir };
}

/** The chain as a plain file or as a signed export. */
function exportedChain({ cluster, attestor, wallMs }: ControlHost, parameters: PlainValue): Uint8Array {
  const fields = new FieldReader(parameters ?? {}, "export");
  const signed = fields.boolean("signed", false);
  const from = heightOf(fields, "from");
  const to = heightOf(fields, "to");
  fields.finish();
  const chain = cluster.exportChain();
  if (!signed) return chain;
  const { clusterId } = cluster.origin().genesis;
  const part = { ...(from === undefined ? {} : { from }), ...(to === undefined ? {} : { to }) };
  return exportChainOf(chain, clusterId, { exportedMs: wallMs(), ...part }, attestor.identity);
}

function heightOf(fields: FieldReader, name: string): number | undefined {
  const value = fields.take(name);
  if (value === undefined) return undefined;
  if (typeof value === "number" && Number.isSafeInteger(value) && value >= 1) return value;
  throw new InvalidValueError(fields.at(name), value, "a height from 1");
}

async function* pieces(bytes: Uint8Array): AsyncIterable<Uint8Array> {
  for (let offset = 0; offset < bytes.length; offset += chainPieceBytes)
    yield bytes.subarray(offset, offset + chainPieceBytes);
}
