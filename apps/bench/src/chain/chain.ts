/** Measures chain verification against bare signature checks, and proof sizes. */
import { availableParallelism } from "node:os";
import {
  blake3Attestor,
  checkpointOf,
  ed25519Verifier,
  identityFromSeed,
  proveNode,
  verifyChainInParallel,
  verifyChainWith,
} from "@revoada/attest-blake3";
import { readChainFile } from "@revoada/attest-blake3/internal";
import { verifyProofWith } from "@revoada/attest-blake3/verify";
import { elapsedMs } from "../host.ts";
import type { Scope } from "../scope.ts";
import { figure, ratio, tableBy } from "../table.ts";
import { BareCheckers, type Check } from "./bare-checkers.ts";
import { makeChain, type ChainShape, type MadeChain } from "./build.ts";

/** Verification cost of one chain, and of its signatures alone. */
export interface ChainFigures extends ChainShape {
  readonly fileBytes: number;
  readonly signatures: number;
  /** The best of several runs, interleaved with runs of the bare signature checks. */
  readonly verifyMs: number;
  readonly signaturesMs: number;
  /** Hashing the records of the file, and nothing else. */
  readonly hashesMs: number;
  /** The same on several threads, and the bare signatures shared out among as many. */
  readonly jobs: number;
  readonly parallelMs: number;
  readonly parallelSignaturesMs: number;
  readonly proofBytes: number;
  /** A proof that begins at a checkpoint of the middle of the chain. */
  readonly shortProofBytes: number;
  readonly checkpointBytes: number;
  readonly proveMs: number;
  readonly verifyProofMs: number;
}

function timed<T>(work: () => T): { readonly value: T; readonly ms: number } {
  const startMs = performance.now();
  const value = work();
  return { value, ms: performance.now() - startMs };
}

/** All signatures checked when verifying the chain. */
function signaturesOf({ file, clusterId }: MadeChain): { readonly checks: readonly Check[]; readonly blocks: number } {
  const checks: Check[] = [];
  const verdict = verifyChainWith(file, clusterId, {
    verify: (...check) => {
      checks.push(check);
      return true;
    },
  });
  if (!verdict.ok) throw new Error(`the chain does not verify: ${verdict.fault.message}`);
  return { checks, blocks: verdict.head.height };
}

function checkAll(checks: readonly Check[]): void {
  const verifier = ed25519Verifier();
  for (const check of checks) if (!verifier.verify(...check)) throw new Error("a signature does not hold");
}

const jobs = availableParallelism();
const attestor = blake3Attestor(identityFromSeed(new Uint8Array(32)));

function hashAll(file: Uint8Array): void {
  for (const { bytes } of readChainFile(file)) attestor.hash(bytes);
}

type Times = Pick<ChainFigures, "verifyMs" | "signaturesMs" | "hashesMs" | "parallelMs" | "parallelSignaturesMs">;

/** The best times of several interleaved rounds. */
async function timesOf({ file, clusterId }: MadeChain, checks: readonly Check[], rounds: number): Promise<Times> {
  const best: Partial<Record<keyof Times, number>> = {};
  const note = (name: keyof Times, ms: number): void => {
    best[name] = Math.min(best[name] ?? ms, ms);
  };
  await using checkers = new BareCheckers(jobs);
  await checkers.load(checks);
  for (let round = 0; round < rounds; round += 1) {
    note("signaturesMs", timed(() => checkAll(checks)).ms);
    note("verifyMs", timed(() => verifyChainWith(file, clusterId, ed25519Verifier())).ms);
    note("hashesMs", timed(() => hashAll(file)).ms);
    note("parallelSignaturesMs", await elapsedMs(() => checkers.checkAll()));
    const startMs = performance.now();
    const verdict = await verifyChainInParallel(file, clusterId, { jobs });
    if (!verdict.ok) throw new Error(`the chain does not verify: ${verdict.fault.message}`);
    note("parallelMs", performance.now() - startMs);
  }
  return best as Times;
}

async function measureChain(shape: ChainShape, rounds: number): Promise<ChainFigures> {
  const chain = makeChain(shape);
  const { file, clusterId, node } = chain;
  const { checks, blocks } = signaturesOf(chain);
  const times = await timesOf(chain, checks, rounds);
  const request = { node, atMs: chain.middleMs };
  const proof = timed(() => proveNode(file, clusterId, request));
  const judged = timed(() => verifyProofWith(proof.value, clusterId, ed25519Verifier()));
  if (!judged.value.ok) throw new Error(`the proof does not verify: ${judged.value.fault.message}`);
  const from = checkpointOf(chain.early, clusterId, { verify: () => true });
  const short = proveNode(file, clusterId, { ...request, from });
  const again = verifyProofWith(short, clusterId, ed25519Verifier(), { from });
  if (!again.ok) throw new Error(`the proof from a checkpoint does not verify: ${again.fault.message}`);
  return {
    ...shape,
    blocks,
    fileBytes: file.length,
    signatures: checks.length,
    ...times,
    jobs,
    proofBytes: proof.value.length,
    shortProofBytes: short.length,
    checkpointBytes: from.length,
    proveMs: proof.ms,
    verifyProofMs: judged.ms,
  };
}

/** Measures chains with 1 and 5 voters and 8,000 and 30,000 blocks, long enough to amortize thread startup. */
export async function measureChains({ quick, say }: Scope): Promise<readonly ChainFigures[]> {
  const cases: readonly (readonly [ChainShape, number])[] = quick
    ? [[{ voters: 5, blocks: 300, blocksPerCommand: 1 }, 1]]
    : [
        [{ voters: 1, blocks: 8000, blocksPerCommand: 1 }, 3],
        [{ voters: 5, blocks: 8000, blocksPerCommand: 1 }, 3],
        [{ voters: 5, blocks: 30_000, blocksPerCommand: 100 }, 2],
      ];
  const measured: ChainFigures[] = [];
  for (const [shape, rounds] of cases) {
    say(`a chain of ${shape.blocks} blocks by ${shape.voters} voters`);
    measured.push(await measureChain(shape, rounds));
  }
  return measured;
}

export function chainsTable(chains: readonly ChainFigures[]): string {
  const rate = (blocks: number, ms: number): string => figure((blocks / ms) * 1000);
  const shape = [
    ["voters", (chain: ChainShape) => figure(chain.voters)],
    ["blocks", (chain: ChainShape) => figure(chain.blocks)],
    ["mostly per command", (chain: ChainShape) => figure(chain.blocksPerCommand)],
  ] as const;
  const speeds = tableBy(chains, [
    ...shape,
    ["file, KiB", (chain) => figure(chain.fileBytes / 1024)],
    ["signatures", (chain) => figure(chain.signatures)],
    ["blocks verified per second", (chain) => rate(chain.blocks, chain.verifyMs)],
    ["to the bare rate of ed25519", (chain) => ratio(chain.signaturesMs / chain.verifyMs)],
    ["to ed25519 and BLAKE3", (chain) => ratio((chain.signaturesMs + chain.hashesMs) / chain.verifyMs)],
    ["threads", (chain) => figure(chain.jobs)],
    ["blocks per second on them", (chain) => rate(chain.blocks, chain.parallelMs)],
    ["to the bare rate on as many", (chain) => ratio(chain.parallelSignaturesMs / chain.parallelMs)],
  ]);
  const proofs = tableBy(chains, [
    ...shape,
    ["proof, bytes", (chain) => figure(chain.proofBytes)],
    ["proof from a checkpoint, bytes", (chain) => figure(chain.shortProofBytes)],
    ["checkpoint, bytes", (chain) => figure(chain.checkpointBytes)],
    ["made in ms", (chain) => figure(chain.proveMs, 0)],
    ["verified in ms", (chain) => figure(chain.verifyProofMs, 1)],
  ]);
  return `${speeds}\n\n${proofs}`;
}
