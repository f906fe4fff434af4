import type { Genesis } from "@revoada/fabric";
import type { ClusterDeclaration } from "@revoada/formation";
import { OperatorKeysError } from "@revoada/formation/internal";
import type { NodeFile } from "../data-directory/node-file.ts";
import { version } from "../version.ts";
import type { Expectation } from "./expect/expectation.ts";
import { awaitGenesis, expectedToken, expectTimeoutMs, proposeGenesis } from "./expect/together.ts";
import { joinWithToken } from "./joining.ts";
import {
  dependencies,
  finish,
  nextGeneration,
  openLog,
  type Parts,
  type PreparedNode,
  type PrepareOptions,
  requireStore,
  storeName,
  zoneOf,
} from "./prepared-node.ts";

/** Creates genesis, alone or in agreement with the expected nodes. */
export async function found(
  options: PrepareOptions,
  parts: Parts,
  declaration: ClusterDeclaration,
): Promise<PreparedNode> {
  const { config, clock, random, data } = options;
  const { attestor, identity, transport, expectation } = parts;
  const keys = typeof config.operators === "function" ? await config.operators(declaration) : config.operators;
  const operators = [...new Set(keys)].toSorted();
  const { strategy } = declaration;
  if (strategy.attestation.requireOperatorSignature !== operators.length > 0)
    throw new OperatorKeysError(strategy.name, operators.length);
  if (expectation !== undefined) admitExpected(parts, expectation);
  // Detect a port conflict before creating the cluster.
  await transport.start();
  if (expectation !== undefined) await parts.discovery.meet(expectation.meetingGroup());
  // Create the log first, because genesis names its store. The cluster id goes into the next segment.
  const log = await openLog(options, undefined);
  const create = (): Genesis =>
    attestor.createGenesis({
      nonce: random.bytes(32),
      createdMs: Math.floor(clock.wallMs()),
      declaration: declaration.encode(),
      storeId: log.recovered.storeId,
      zone: zoneOf(config),
      version,
      operators,
    });
  const genesis =
    expectation === undefined
      ? create()
      : await proposeGenesis(dependencies(options, parts, expectation), data, create).catch(async (error: unknown) => {
          await log.store.close();
          throw error;
        });
  await requireStore(data, log, genesis.storeId);
  const file: NodeFile = {
    node: identity.identity.id,
    cluster: genesis.clusterId,
    store: log.recovered.storeId,
    generation: nextGeneration(clock),
    genesis: genesis.bytes,
  };
  return finish(options, { ...parts, name: await storeName(data, parts.name, true), declaration, genesis, log, file });
}

/** Admits only bootstrap nodes, on the join channel. */
function admitExpected(
  { transport, discovery }: Pick<Parts, "transport" | "discovery">,
  expectation: Expectation,
): void {
  discovery.seek((id) => expectation.has(id));
  transport.setAdmission((peer, channel) => channel === "join" && expectation.has(peer));
}

/** Bootstraps as a node other than the founder. */
export async function follow(options: PrepareOptions, parts: Parts, expectation: Expectation): Promise<PreparedNode> {
  const { attestor } = parts;
  admitExpected(parts, expectation);
  await parts.discovery.meet(expectation.meetingGroup());
  const genesis = await awaitGenesis(dependencies(options, parts, expectation), options.data);
  // The founder starts only after all nodes have accepted.
  return joinWithToken(options, parts, expectedToken(attestor, expectation, genesis), expectTimeoutMs);
}
