import type { ClusterLayers } from "@revoada/cluster";
import type { Face, FaceFactory } from "@revoada/fabric";
import { serveFace } from "@revoada/face-pure-raft";
import type { Encryption } from "./encryption.ts";

/** The native face over the encrypting catalog. Peers with a limited role are served by a second instance that does not decrypt. */
export function encryptedFace(
  factory: FaceFactory,
  encryption: Encryption,
): Pick<ClusterLayers, "faces" | "serveFace"> {
  let writeOnly: Face;
  const create: FaceFactory["create"] = (components) => {
    writeOnly = factory.create({ ...components, catalog: encryption.writeOnlyCatalog(components.catalog) });
    return factory.create({ ...components, catalog: encryption.catalog(components.catalog) });
  };
  return {
    faces: [{ protocol: factory.protocol, create }],
    serveFace({ transport, face }) {
      void writeOnly.start();
      const withdraw = serveFace({
        transport,
        face,
        faceFor: (peer) => (encryption.mayDecrypt(peer) ? face : writeOnly),
      });
      return () => {
        withdraw();
        void writeOnly.shutdown();
      };
    },
  };
}
