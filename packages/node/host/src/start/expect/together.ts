import type { Attestor, Genesis, JoinToken } from "@revoada/fabric";
import type { DataDirectory } from "../../data-directory/data-directory.ts";
import { ExpectTimeoutError } from "../../errors.ts";
import { agreeOnGenesis, answerFounder, type ExpectDependencies } from "./protocol.ts";
import type { Expectation, ExpectedNode } from "./expectation.ts";
import { decodeExpectRecord, encodeExpectRecord } from "./record.ts";

/** The nodes that found a cluster together, and the secret that they share. */
export interface AskedExpectation {
  readonly count: number;
  readonly nodes: readonly ExpectedNode[];
  readonly secret: Uint8Array;
}

/** Machines may boot minutes apart. After a timeout, a restart resumes the bootstrap. */
export const expectTimeoutMs: number = 10 * 60_000;

/** The join token that all bootstrap nodes derive. */
export function expectedToken(attestor: Attestor, expectation: Expectation, genesis: Genesis): JoinToken {
  const founder = expectation.nodes.find(({ id }) => id === expectation.founder);
  return attestor.createToken({
    clusterId: genesis.clusterId,
    addresses: founder?.addresses ?? [],
    voters: [expectation.founder],
    expiresMs: 0,
    uses: 1,
    random: expectation.tokenMaterial(),
  }).token;
}

/** On the founder: persists a genesis, then waits until all nodes accept it. */
export async function proposeGenesis(
  around: ExpectDependencies,
  data: DataDirectory,
  create: () => Genesis,
): Promise<Genesis> {
  const remembered = await data.readExpect();
  const { attestor } = around;
  const genesis =
    remembered === undefined ? create() : attestor.openGenesis(decodeExpectRecord(remembered, data.paths.expect));
  if (remembered === undefined) await data.writeExpect(encodeExpectRecord(genesis.bytes));
  await agreeOnGenesis(around, genesis, expectTimeoutMs);
  return genesis;
}

/** On other nodes: waits for the founder's genesis and accepts it. */
export async function awaitGenesis(around: ExpectDependencies, data: DataDirectory): Promise<Genesis> {
  const { attestor, clock, expectation, logger, signal } = around;
  const remembered = await data.readExpect();
  let promised = remembered === undefined ? undefined : decodeExpectRecord(remembered, data.paths.expect);
  const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>();
  answerFounder(around, {
    promised: () => promised,
    async promise(genesis) {
      if (promised === undefined) await data.writeExpect(encodeExpectRecord(genesis));
      promised = genesis;
      resolve(genesis);
    },
  });
  await around.transport.start();
  if (promised !== undefined) resolve(promised);
  else logger.info("waiting for the founder", { founder: expectation.founder });
  const cancel = clock.schedule(expectTimeoutMs, () =>
    reject(new ExpectTimeoutError([expectation.founder], expectTimeoutMs)),
  );
  const giveUp = (): void => reject(signal.reason as Error);
  signal.addEventListener("abort", giveUp, { once: true });
  try {
    signal.throwIfAborted();
    return attestor.openGenesis(await promise);
  } finally {
    cancel();
    signal.removeEventListener("abort", giveUp);
  }
}

/** Keeps answering bootstrap requests after the node has joined. */
export function answerAsMember(around: ExpectDependencies, genesis: Uint8Array): void {
  answerFounder(around, { promised: () => genesis, promise: async () => undefined });
}
