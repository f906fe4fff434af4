import type { Encryption } from "@revoada/access";
import { FaceNotRunningError } from "@revoada/control/internal";
import { type Catalog, type Face, type FaceComponents, type FaceFactory, type NodeId } from "@revoada/fabric";
import type { ClusterLayers } from "@revoada/formation";
import type { NodeRights, PeerFace } from "../host-parts.ts";
import { restrictedFace } from "./restricted-face.ts";

interface EncryptedFaceParts extends Pick<PeerFace, "serve">, Pick<NodeRights, "listableKinds"> {
  readonly encryption: Encryption;
}

/** The native face over the encrypting catalog. Each peer with a limited role is served by an instance of its own, which does not decrypt. */
export function encryptedFace(
  factory: FaceFactory,
  { encryption, serve, listableKinds }: EncryptedFaceParts,
): Pick<ClusterLayers, "faces" | "serveFace"> {
  let components: FaceComponents;
  const create: FaceFactory["create"] = (given) => {
    components = given;
    return factory.create({ ...given, catalog: encryption.catalog(given.catalog) });
  };
  return {
    faces: [{ protocol: factory.protocol, create }],
    serveFace({ transport, face, limits }) {
      const faces = new Map<Catalog, Face>();
      const faceOver = (catalog: Catalog): Face => {
        const known = faces.get(catalog);
        if (known !== undefined) return known;
        const made = factory.create({ ...components, catalog: encryption.writeOnlyCatalog(catalog) });
        void made.start();
        faces.set(catalog, made);
        return made;
      };
      const faceFor = (peer: NodeId): Face => {
        if (encryption.mayDecrypt(peer)) return face;
        // This node would pass the peer's writes on as its own. The peer tries another one.
        if (limits?.isCurrent() === false) throw new FaceNotRunningError(face.manifest.face.name);
        const own = faceOver(limits?.catalogFor(peer) ?? components.catalog);
        return limits?.isRestricted(peer) === true ? restrictedFace(own, listableKinds) : own;
      };
      const withdraw = serve({ transport, face, faceFor });
      return () => {
        withdraw();
        for (const one of faces.values()) void one.shutdown();
      };
    },
  };
}
