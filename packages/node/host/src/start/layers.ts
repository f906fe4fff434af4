import type { Consensus, FabricError, FaceFactory, LogStore } from "@revoada/fabric";
import { ClusterDeclaration, type ClusterLayers, controllersDuty } from "@revoada/formation";
import type { ConsensusParts } from "@revoada/formation/internal";
import { encryptedFace } from "../faces/encrypted-face.ts";
import type { PeerFace } from "../host-parts.ts";
import type { NodeServices } from "../node-services.ts";
import { archiveOf, topologiesOf } from "../options.ts";
import { advertisedAddresses, cachedHostAddresses } from "../peers/addresses.ts";
import type { Ballast } from "../services/disk/ballast.ts";
import { applyManifests } from "./apply-manifests.ts";
import type { Forks } from "./forks.ts";
import { openedLogStore } from "./opened-log.ts";
import { groupIdOf, type PreparedNode, type PrepareOptions } from "./prepared-node.ts";

/** Options of {@link memberLayers}. */
export interface LayerOptions extends PrepareOptions {
  readonly node: PreparedNode;
  readonly services: NodeServices;
  readonly forks: Forks;
  readonly peerFace: PeerFace;
  readonly diskGauge: Pick<Ballast, "measure" | "diskBytes">;
  readonly onDamage: (error: FabricError) => void;
}

/** Binds a node's layers to its identity, directory and services. */
export function memberLayers(options: LayerOptions): ClusterLayers {
  const { node, config, layers, services, onDamage, clock, random, logger, metrics } = options;
  const { attestor, transport, origin, discovery } = node;
  const { encryption } = services;
  const environment = { clock, random, logger, metrics };
  const hosts = cachedHostAddresses(clock);
  const native: FaceFactory = {
    protocol: node.declaration.face.kind.protocol,
    create: (parts) => layers.face.create({ ...parts, catalog: services.faceCatalog(parts.catalog) }),
  };
  return {
    ...environment,
    attestor,
    origin: () => origin,
    freeBytes: () => options.diskGauge.measure(),
    diskBytes: () => options.diskGauge.diskBytes,
    forkedLog: () => options.forks.latest(),
    store: () => layers.store({ ...environment, directory: options.data.paths.store, onDamage }),
    declarations: async (bytes) => ClusterDeclaration.decode(bytes, await topologiesOf(config)),
    transport: () => transport,
    identify: (address, { timeoutMs }) =>
      layers.identify({ ...environment, privateKey: node.identity.seed })(address, {
        timeoutMs,
        signal: options.signal,
      }),
    membership(parts) {
      const membership = layers.membership({
        ...parts,
        ...environment,
        attestor,
        generation: origin.generation,
        addresses: () => advertisedAddresses(config.advertise, transport.listening(), hosts),
        addressesOf: (peer) => discovery.addressesOf(peer),
      });
      discovery.follow(membership, parts.isKnown);
      return membership;
    },
    consensus: (parts) => consensusLayer(options, parts),
    catalog() {
      const layer = layers.catalog({ ...environment, clusterId: origin.genesis.clusterId });
      const valueBytes = (value: Uint8Array): number => services.set.valueBytes(value);
      return {
        machine: layer.machine,
        create: (parts) => services.set.wrapCatalog(layer.create({ ...parts, valueBytes }), "local"),
      };
    },
    sharedCatalog: (parts) => services.set.wrapCatalog(layers.sharedCatalog({ ...parts, ...environment }), "shared"),
    nodePolicy: services.nodePolicy(),
    hasVolumes: (id) => services.hasVolumes(id),
    formats: layers.formats,
    ...encryptedFace(native, { encryption, serve: options.peerFace.serve, listableKinds: services.listableKinds }),
    remoteFace: options.peerFace.connect,
    apply: applyManifests(services.plugins, layers.formats, logger, clock),
    ...(config.policies === undefined ? {} : { policies: config.policies }),
    duties: [
      controllersDuty(config.history, archiveOf(config)),
      ...[...services.set.duties(), ...(config.duties ?? [])].map((duty) => encryption.duty(duty)),
    ],
  };
}

function consensusLayer(options: LayerOptions, parts: ConsensusParts): Consensus<Uint8Array, Uint8Array> {
  const { node, config, layers, forks, disk, random, logger, metrics } = options;
  // Lease reads detect a suspend by the jump of the machine's wall clock.
  const { clock } = layers;
  const logParts = { disk, clock, random, logger, metrics, groupId: groupIdOf(parts.genesis.clusterId) };
  // The log that is already open is used first.
  const opened = [openedLogStore(node.log)];
  const logStore = (): LogStore => opened.pop() ?? layers.log(logParts);
  const consensus = layers.consensus({ ...parts, ...logParts, logStore, leaseReads: config.leaseReads ?? false });
  consensus.onChange(({ withheld }) => {
    if (withheld === "forked") forks.isFound = true;
  });
  return consensus;
}
