import { PackageMissingError } from "@revoada/fabric/internal";
import type { NodeService } from "@revoada/host/plugins";
import { refuseUnknown } from "@revoada/utils";
import type { ContentOptions } from "./options.ts";

/** Blobs, the image registry, and resources above 1 MiB. Give it to all nodes or to none. Needs `@revoada/content-p2p`. */
export function content(options: ContentOptions = {}): NodeService {
  refuseUnknown("content", options, ["registry", "mirrors", "quotaBytes", "uploadBytesPerSecond"]);
  try {
    import.meta.resolve("@revoada/content-p2p");
  } catch {
    throw new PackageMissingError("@revoada/content-p2p", "content()");
  }
  return { name: "content", create: async () => new (await import("./node-content.ts")).NodeContent(options) };
}
