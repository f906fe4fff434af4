import { loadIdentity } from "@revoada/attest-blake3/internal";
import { ClusterDeclaration } from "@revoada/cluster";
import { readNodeFile } from "@revoada/host";
import { dataPaths } from "@revoada/host/client";
import { NotInitialisedError, version } from "@revoada/host/internal/client";
import { namedOnly } from "../../daemon/topologies.ts";
import { unsignedAttestor } from "../../operator/keys.ts";
import type { CommandSpec } from "../command.ts";
import { outputFlag, renderFacts } from "../output.ts";
import { clientFlags, daemonDirectoryOf, show } from "./common.ts";

/** `revoada identity`. */
export const identityCommand: CommandSpec = {
  path: ["identity"],
  summary: "show the identity stored in a data directory; needs no daemon",
  flags: clientFlags,
  examples: [{ command: "revoada identity -o json", meaning: "node id, cluster id and store id" }],
  run: async (invocation) => {
    const directory = daemonDirectoryOf(invocation);
    const paths = dataPaths(directory);
    const file = await readNodeFile(paths);
    if (file === undefined) throw new NotInitialisedError(directory);
    // A node that has left may have deleted its key.
    const node = file.left === true ? file.node : (await loadIdentity(paths.key)).identity.id;
    const bytes = file.declaration ?? unsignedAttestor().openGenesis(file.genesis).declaration;
    const declaration = ClusterDeclaration.decode(bytes, namedOnly).id();
    const facts = {
      node,
      cluster: file.cluster,
      declaration,
      storeId: file.store,
      generation: file.generation,
      dataDir: directory,
      left: file.left === true,
    };
    show(invocation, facts, (paint) =>
      renderFacts(
        [
          ["node", facts.node],
          ["cluster", facts.cluster],
          ["declaration", facts.declaration],
          ["store", facts.storeId],
          ["generation", String(facts.generation)],
          ...(facts.left ? ([["place", { text: "given up", style: "yellow" }]] as const) : []),
        ],
        paint,
      ),
    );
  },
};

/** `revoada version`. */
export const versionCommand: CommandSpec = {
  path: ["version"],
  summary: "show the version of this program",
  flags: [outputFlag],
  examples: [{ command: "revoada version -o json", meaning: "with the version of Node" }],
  run: async (invocation) => {
    show(invocation, { version, node: process.version }, () => `revoada ${version}\n`);
  },
};
