import { isAbsolute } from "node:path";
import { exportChainOf } from "@revoada/attest-blake3";
import { type Attestor, type Control, InvalidValueError, type JoinToken, type NodeId } from "@revoada/fabric";
import type { ChainLimits, ClusterMember } from "@revoada/formation";
import { defaultKeepBlocks } from "@revoada/formation/internal/defaults";
import { CommandRegistry } from "@revoada/service-kit/internal";
import { defaultMembershipTimeoutMs, tokenDefaults } from "../defaults.ts";
import { problemFields } from "../monitoring/problems.ts";
import { type CoreStatus, describeFormation } from "../monitoring/status.ts";
import type { NodeServices } from "../node-services.ts";
import { registerAccessControl } from "./access-control.ts";
import { registerApprovalControl } from "./approval-control.ts";
import { type BlockLine, type ChainReport, describeChain, type ExplainReport } from "./chain-report.ts";
import * as methods from "./methods.ts";
import { membersOf, registerOperatorControl, requireUnlimited, resolveNode } from "./operator-control.ts";
import type { ArchiveReport, HealthReport, NodeIdentity } from "./reports.ts";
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

/** Registers the node's control methods. */
export function registerControl(control: Control, host: ControlHost): CommandRegistry {
  const { cluster, attestor } = host;
  const commands = new CommandRegistry(control, (action) => requireUnlimited(cluster, action));
  commands.answer(methods.defineStatus(), () => host.status());
  commands.answer(methods.health, () => {
    const health = describeHealth(cluster, host.services.certificateProblems());
    const problems = host.services.set.problems();
    return { ...health, ...problemFields(problems), ok: health.ok && !problems.some((one) => one.failsHealth) };
  });
  commands.answer(methods.serviceMethods, () => host.services.set.methods());
  commands.answer(methods.formation, () => describeFormation(cluster.formation()));
  commands.answer(methods.identity, () => identityOf(host));
  commands.answer(methods.stateHash, () => cluster.stateHash());
  commands.answer(methods.showChain, () => describe(host, cluster.sealedChain().parts()));
  commands.answer(methods.explainNode, ({ node }) => explain(host, node));
  commands.stream(methods.exportChain, (order) => pieces(exportedChain(host, order)));
  commands.answer(methods.archiveChain, (order, signal) => archive(host, order, signal));
  commands.answer(methods.createToken, (order, signal) => createToken(host, order, signal));
  commands.answer(methods.rejoin, ({ token = "" }) => host.rejoin(attestor.decodeToken(token)));
  commands.answer(methods.leave, async ({ timeoutMs = defaultMembershipTimeoutMs }) => {
    await host.leave({ timeoutMs });
    return { left: true };
  });
  commands.answer(methods.rotateKey, async ({ timeoutMs = defaultMembershipTimeoutMs }) => ({
    from: attestor.identity.id,
    to: await host.rotateKey({ timeoutMs }),
  }));
  registerAccessControl(commands, host.services, cluster.origin().genesis.clusterId);
  registerOperatorControl(commands, host);
  registerSwitchControl(commands, host);
  registerApprovalControl(commands, cluster, attestor);
  return commands;
}

function explain(host: ControlHost, given: string): ExplainReport {
  const { cluster } = host;
  const { blocks, archivedHeight, nodes } = describe(host, cluster.chainParts());
  const known = new Set([cluster.origin().genesis.founder as string, ...nodes, ...blocks.map(({ node }) => node)]);
  const node = resolveNode(given, known, membersOf(cluster));
  // A switch names a node but does not change its role.
  const moves = ({ verb }: BlockLine): boolean => !["declare", "confirm", "revert"].includes(verb);
  return { node, archivedHeight, blocks: blocks.filter((block) => block.node === node && moves(block)) };
}

function describe({ cluster, attestor }: ControlHost, parts: ReturnType<ClusterMember["chainParts"]>): ChainReport {
  const { clusterId } = cluster.origin().genesis;
  const signedHeight = cluster.chainHeads()?.operatorSigned?.height;
  return describeChain(attestor, clusterId, parts, (command) => cluster.decisionOf(command), signedHeight);
}

async function createToken(
  host: ControlHost,
  order: methods.TokenOrder,
  signal: AbortSignal,
): Promise<{ readonly token: string }> {
  const { ttlMs = tokenDefaults.ttlMs, uses = tokenDefaults.uses, label, role = "master", fullRights = false } = order;
  if (fullRights && role === "master")
    throw new InvalidValueError("token.role", order.role, "worker or observer: other nodes always have full rights");
  const named = label === undefined ? {} : { label };
  const limits = role === "master" ? {} : { limitedTo: role };
  if (role !== "master" && !fullRights) await host.cluster.rights().enforce(signal);
  const created = await host.cluster.createToken({ ttlMs, uses, signal, fullRights, ...named, ...limits });
  return { token: host.attestor.encodeToken(created) };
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

async function archive(
  { cluster, archiveTo }: ControlHost,
  { to, keep, dryRun = false }: methods.ArchiveOrder,
  signal: AbortSignal,
): Promise<ArchiveReport> {
  if (to !== undefined && !isAbsolute(to)) throw new InvalidValueError("archive.to", to, "an absolute directory path");
  const limits = archiveTo(to);
  if (limits === undefined)
    throw new InvalidValueError("archive.to", to, "a directory, by --to or by the setting chainArchiveDir");
  const keepBlocks = keep ?? limits.keepBlocks ?? defaultKeepBlocks;
  if (!Number.isSafeInteger(keepBlocks) || keepBlocks < 16)
    throw new InvalidValueError("archive.keep", keepBlocks, "a whole number from 16");
  const segment = await cluster.archive({ sink: limits.sink, keepBlocks, partial: true, dryRun }, { signal });
  const { sealedHeight, firstKeptHeight } = cluster.health().chain;
  const facts = { place: limits.sink.place, keepBlocks, sealedHeight, archivedHeight: firstKeptHeight - 1 };
  return segment === undefined ? facts : { ...facts, segment };
}

function identityOf(host: ControlHost): NodeIdentity {
  const { id, cluster, declaration, generation, dataDir } = host.status();
  return { node: id, cluster, declaration, storeId: host.cluster.origin().storeId, generation, dataDir };
}

/** The chain as a plain file or as a signed export. */
function exportedChain(
  { cluster, attestor, wallMs }: ControlHost,
  { signed, from, to }: methods.ExportOrder,
): Uint8Array {
  const chain = cluster.exportChain();
  if (signed !== true) return chain;
  const { clusterId } = cluster.origin().genesis;
  const part = { ...(from === undefined ? {} : { from }), ...(to === undefined ? {} : { to }) };
  return exportChainOf(chain, clusterId, { exportedMs: wallMs(), ...part }, attestor.identity);
}

async function* pieces(bytes: Uint8Array): AsyncIterable<Uint8Array> {
  for (let offset = 0; offset < bytes.length; offset += chainPieceBytes)
    yield bytes.subarray(offset, offset + chainPieceBytes);
}
