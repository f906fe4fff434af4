import { existsSync } from "node:fs";
import { FabricError, isFabricError } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { dataPaths } from "@revoada/host/client";
import { parseJoinToken } from "@revoada/host/internal";
import { messageOf, shellWord } from "@revoada/utils";
import { afterChangeWaitMs, askRisks, renderRisks } from "../cli/risk-report.ts";
import { connectNode, type NodeClient } from "../client.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { serviceDataDirectory } from "../config/settings.ts";
import { examine } from "../doctor/examine.ts";
import type { CheckName, NamedFinding } from "../doctor/finding.ts";
import { SetupRefusedError, SetupUnfinishedError } from "../errors.ts";
import { readIfPresent } from "../service/system.ts";
import { growthNote } from "./growth.ts";
import { joinLine } from "./join-line.ts";
import { planSetup, type SetupOrder, whyCannotSetUp } from "./plan.ts";
import { missingPoolNote, noPoolNote, offerPool } from "./pool.ts";
import { asRemoval } from "./rejoin.ts";
import { awaitService, whileServiceWorks } from "./service-start.ts";
import type { Step } from "./step.ts";
import { unusedAddressNote } from "./visitors.ts";
import { waitFor } from "./waiting.ts";

/** The least time for which a printed token stays valid. */
const tokenMarginMs = 30 * 60_000;

export interface SetupOptions extends SetupOrder {
  readonly checks: readonly CheckName[];
  readonly isDryRun: boolean;
  readonly onFindings: (findings: readonly NamedFinding[]) => void;
  readonly say: (line: string) => void;
}

/** `revoada init` and `revoada join`. */
export async function setUpMachine(options: SetupOptions): Promise<void> {
  const { say, pool } = options;
  const { config, subject, steps, warning } = await planSetup(options);
  const obstacle = whyCannotSetUp();
  if (obstacle !== undefined && !options.isDryRun) throw new SetupRefusedError(obstacle);
  const findings = await examine(subject, options.checks);
  options.onFindings(findings);
  if (options.isDryRun) {
    for (const { summary, content = "" } of steps)
      say(`would ${summary}\n${content.replaceAll(/^(?=.)/gm, "    ")}`.trimEnd());
    if (pool.length > 0)
      say(`would give the cluster the pool ${pool.join(", ")} once it has formed, unless it has one`);
    if (warning !== undefined) say(warning);
    if (obstacle !== undefined) say(`\nwithout --dry-run, this is refused: ${obstacle}`);
  }
  const failed = [...new Set(findings.filter(({ state }) => state === "failed").map(({ check }) => check))];
  if (failed.length > 0)
    throw new FabricError(
      "NODE_HOST_UNFIT",
      `nothing was changed, because checks failed: apply the remedies, or go on with --skip ${failed.join(" --skip ")}`,
    );
  if (steps.length === 0) say("this machine is already set up");
  if (options.isDryRun) return;
  try {
    for (const step of steps) await runStep(step, options);
    await finish(config, options);
  } catch (error) {
    const removal = asRemoval(error, config.dataDir);
    if (removal !== undefined) throw removal;
    // Unless the machine became a member, the whole command must be repeated anyway.
    if (pool.length > 0 && existsSync(dataPaths(config.dataDir).node)) say(await rescuePool(config, options));
    throw error;
  }
}

/** A node whose face or runtime fails can still give the cluster its pool. */
function rescuePool(config: NodeConfig, { signal, pool }: SetupOptions): Promise<string> {
  return withNode(config, signal, (node) => offerPool(node, pool)).catch(() => missingPoolNote(pool));
}

async function withNode<T>(
  { dataDir }: NodeConfig,
  signal: AbortSignal,
  call: (node: NodeClient) => Promise<T>,
): Promise<T> {
  await using node = await connectNode(dataDir, { signal });
  return await call(node);
}

async function runStep(step: Step, { say, signal }: SetupOptions): Promise<void> {
  signal.throwIfAborted();
  say(step.summary);
  await step.run({ say, signal }).catch((error: unknown) => {
    signal.throwIfAborted();
    throw isFabricError(error) ? error : new SetupUnfinishedError(messageOf(error));
  });
}

async function finish(config: NodeConfig, { say, signal, pool, token }: SetupOptions): Promise<void> {
  const waiting = whileServiceWorks({ say, signal });
  const { id, cluster, members, condition, awaits } = await awaitService(config.dataDir, waiting);
  const name = members.find((member) => member.id === id)?.name ?? shortId(id);
  say(`\n${name} runs in cluster ${shortId(cluster)}: ${awaits ?? condition}`);
  if (config.dataDir !== serviceDataDirectory)
    say(`other commands find it with --data-dir ${shellWord(config.dataDir)}`);
  const unused = unusedAddressNote(config);
  if (unused !== undefined) say(unused);
  const ask = <T>(what: string, call: (node: NodeClient) => Promise<T>): Promise<T> =>
    waitFor(what, () => withNode(config, signal, call), waiting);
  // A forming cluster takes no writes. The join line carries the pool to the machine that completes it.
  if (condition === "forming") {
    if (pool.length > 0) say("the pool is not set yet: the join that completes the cluster sets it, if it has --pool");
  } else {
    const note = await ask("the pool", (node) => (pool.length === 0 ? noPoolNote(node) : offerPool(node, pool)));
    if (note !== undefined) say(note);
    const risks = await ask("the risks", (node) => askRisks(node, { waitMs: afterChangeWaitMs }, signal));
    if (risks !== undefined) say(renderRisks(risks).trimEnd());
  }
  const next = growthNote({ id, condition, members });
  if (next !== undefined) say(next);
  if (token !== undefined) return;
  const secret = await ask("a join token", (node) => joinToken(node, config.dataDir));
  say(
    "\nRun this as root on each other machine. Keep it secret: for up to an hour, it lets any machine join. Repeat init for a new one.\n",
  );
  say(joinLine(secret, config, pool));
}

/** The founder's first token while it lasts, so that a repeated `init` prints the same line. */
async function joinToken(node: NodeClient, directory: string): Promise<string> {
  const first = readIfPresent(dataPaths(directory).joinToken)?.trim();
  if (first !== undefined) {
    const { tokenId, voters, addresses } = parseJoinToken(first);
    const { id, advertise } = await node.status();
    const tokens = await node.tokens();
    const leadsHere = voters.includes(id) && advertise.some((address) => addresses.includes(address));
    const known = tokens.find((one) => one.id === tokenId);
    if (leadsHere && known?.state === "good" && known.expiresMs > Date.now() + tokenMarginMs) return first;
  }
  return node.createToken({ label: "init" });
}
