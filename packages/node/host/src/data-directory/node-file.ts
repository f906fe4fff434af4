import { decodeCanonical, encodeCanonical } from "@revoada/attest-blake3/internal";
import {
  type ClusterId,
  FabricError,
  type Hash,
  InvalidValueError,
  isFabricError,
  type NodeId,
  parseClusterId,
  parseHash,
  parseNodeId,
  parseStoreId,
  type StoreId,
} from "@revoada/fabric";
import { FieldReader, ownVersion } from "@revoada/utils";
import { NodeFileCorruptError } from "../errors.ts";
import { maxBodyBytes, openFile, sealFile, type FileFormat } from "./sealed-file.ts";

/** The state that a node needs before it contacts peers. */
export interface NodeFile {
  readonly node: NodeId;
  readonly cluster: ClusterId;
  /** The store that this node votes from. */
  readonly store: StoreId;
  /** Counts this node's starts; see the gossip layer. */
  readonly generation: number;
  /** The exact signed bytes. */
  readonly genesis: Uint8Array;
  /** The last active declaration, if it differs from genesis. */
  readonly declaration?: Uint8Array;
  /** The sealed chain that came with this node's admission; absent for the founder. */
  readonly chain?: Uint8Array;
  /** The recoveries that the join token declared trusted. */
  readonly recoveries?: readonly Hash[];
  /** Where it listened last, with the real port. */
  readonly listen?: string;
  /** The last configured zone. */
  readonly zone?: string;
  readonly rack?: string;
  /** True after the node has left. The directory cannot be reused. */
  readonly left?: boolean;
  /** The version that the cluster has committed. An older build refuses to start with this file. */
  readonly clusterVersion?: number;
}

/** Format 2 adds `clusterVersion`. A file without it keeps format 1, so that the node can still go back to 0.6.0. */
const format: FileFormat = { magic: Buffer.from("RVDNODE\0", "latin1"), version: 2 };

/** The bytes of a node file. */
export function encodeNodeFile(file: NodeFile): Uint8Array {
  const { node, cluster, store, generation, genesis, declaration, chain, recoveries, listen, zone, rack, left } = file;
  const { clusterVersion } = file;
  const body = encodeCanonical({
    node,
    cluster,
    store,
    generation,
    genesis,
    ...(declaration === undefined ? {} : { declaration }),
    ...(chain === undefined ? {} : { chain }),
    ...(recoveries === undefined || recoveries.length === 0 ? {} : { recoveries: [...recoveries] }),
    ...(listen === undefined ? {} : { listen }),
    ...(zone === undefined ? {} : { zone }),
    ...(rack === undefined ? {} : { rack }),
    ...(left === true ? { left } : {}),
    ...(clusterVersion === undefined ? {} : { clusterVersion }),
  });
  return sealFile(clusterVersion === undefined ? { ...format, version: 1 } : format, body);
}

/** Reads a node file. Throws `NODE_NEWER_FORMAT` or `NODE_FILE_CORRUPT`; `path` is for the message. */
export function decodeNodeFile(bytes: Uint8Array, path: string): NodeFile {
  const file = readBody(openFile(format, bytes, path), path);
  if ((file.clusterVersion ?? ownVersion) <= ownVersion) return file;
  throw new FabricError(
    "NODE_NEWER_FORMAT",
    `${path} is of a cluster that has moved on to 0.${file.clusterVersion}.0; install that release or a later one`,
  );
}

function readBody(body: Uint8Array, path: string): NodeFile {
  try {
    const fields = new FieldReader(decodeCanonical(new Uint8Array(body), { maxBytes: maxBodyBytes }), "node");
    const genesis = fields.bytes("genesis");
    const chain = fields.take("chain");
    const listen = fields.take("listen");
    const zone = fields.take("zone");
    const declaration = fields.take("declaration");
    if (zone !== undefined && typeof zone !== "string") throw new InvalidValueError("node.zone", zone, "a name");
    const rack = fields.take("rack");
    if (rack !== undefined && typeof rack !== "string") throw new InvalidValueError("node.rack", rack, "a name");
    const told = fields.take("recoveries");
    if (told !== undefined && !Array.isArray(told)) throw new InvalidValueError("node.recoveries", told, "a list");
    const recoveries = (told as readonly unknown[] | undefined)?.map((hash) => parseHash(hash, "node.recoveries"));
    const left = fields.boolean("left", false);
    const clusterVersion = fields.take("clusterVersion");
    if (clusterVersion !== undefined && typeof clusterVersion !== "number")
      throw new InvalidValueError("node.clusterVersion", clusterVersion, "a number");
    const generation = fields.number("generation");
    if (!Number.isSafeInteger(generation) || generation < 0)
      throw new InvalidValueError("node.generation", generation, "a count");
    if (declaration !== undefined && !(declaration instanceof Uint8Array))
      throw new InvalidValueError("node.declaration", declaration, "bytes");
    if (chain !== undefined && !(chain instanceof Uint8Array))
      throw new InvalidValueError("node.chain", chain, "bytes");
    if (listen !== undefined && typeof listen !== "string")
      throw new InvalidValueError("node.listen", listen, "an address");
    const file: NodeFile = {
      node: parseNodeId(fields.take("node"), "node.node"),
      cluster: parseClusterId(fields.take("cluster"), "node.cluster"),
      store: parseStoreId(fields.take("store"), "node.store"),
      generation,
      genesis,
      ...(declaration === undefined ? {} : { declaration }),
      ...(chain === undefined ? {} : { chain }),
      ...(recoveries === undefined ? {} : { recoveries }),
      ...(listen === undefined ? {} : { listen }),
      ...(zone === undefined ? {} : { zone }),
      ...(rack === undefined ? {} : { rack }),
      ...(left ? { left } : {}),
      ...(clusterVersion === undefined ? {} : { clusterVersion }),
    };
    fields.finish();
    return file;
  } catch (error) {
    if (isFabricError(error)) throw new NodeFileCorruptError(path, error.message);
    throw error;
  }
}
