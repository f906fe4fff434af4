/** Remembers a node's former address until it has found its cluster from the new one, also across restarts. Health explains a missing quorum with it. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { formerAddressKey } from "@revoada/builtin-services/internal/client";
import type { NodeService, ServiceHost } from "@revoada/fabric";
import { readJsonFile, replaceFile } from "@revoada/fabric/node";
import { onAbort } from "@revoada/utils";

type Needs = Pick<ServiceHost, "directory" | "signal" | "logger"> & {
  readonly nodes: Pick<ServiceHost["nodes"], "leader" | "onChange">;
};

/** The addresses are those of the last start and of this one. */
export function formerAddress(previous: string | undefined, present: string | undefined): NodeService<Needs> {
  return {
    name: "former-address",
    create() {
      let former: string | undefined;
      return {
        offers: [formerAddressKey.offer(() => (former === present ? undefined : former))],
        start({ directory, nodes, signal, logger }) {
          const path = join(directory, "former-address.json");
          const stored = readJsonFile<unknown>(path);
          former = typeof stored === "string" ? stored : previous;
          if (former === undefined || (stored === undefined && former === present)) return;
          const store = (): void => {
            try {
              if (former === undefined) rmSync(path, { force: true });
              else replaceFile(path, JSON.stringify(former));
            } catch (error) {
              // A full disk must not keep the node from starting.
              logger.warn("cannot record the node's former address", { error });
            }
          };
          const review = (): void => {
            if (nodes.leader() === undefined) return;
            unsubscribe();
            former = undefined;
            store();
          };
          const unsubscribe = nodes.onChange(review);
          onAbort(signal, unsubscribe);
          store();
          review();
        },
      };
    },
  };
}
