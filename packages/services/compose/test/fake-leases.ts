import type { ApiCall } from "@revoada/compose/deploy";
import { FabricError } from "@revoada/fabric";
import type { ProjectLease } from "@revoada/workload/internal/objects";

/** Answers the calls for one project's lease. Like an API of an earlier release, it fences no other write. */
export class FakeLeases {
  #lease: ProjectLease | undefined;
  #version = 0;

  async call<T>(path: string, { method, body, query }: ApiCall): Promise<T> {
    const present = this.#lease;
    if (query?.["dryRun"] !== undefined) return body as T;
    if (method !== "POST" && present === undefined) throw new FabricError("FACE_RESOURCE_NOT_FOUND", path);
    if (method === undefined) return present as T;
    const given = body as ProjectLease & { readonly preconditions?: ProjectLease["metadata"] };
    if ((given.preconditions ?? given.metadata).resourceVersion !== present?.metadata.resourceVersion)
      throw new FabricError("FACE_CONFLICT", path);
    this.#version += 1;
    const metadata = { ...given.metadata, resourceVersion: String(this.#version) };
    this.#lease = method === "DELETE" ? undefined : { ...given, metadata };
    return (this.#lease ?? present) as T;
  }
}
