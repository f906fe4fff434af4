import type { FaceKinds, FaceKindsContext, ListedKind } from "@revoada/fabric";
import { apiGroup } from "./names.ts";

/** Plain `jobs` means those of Kubernetes, so Nomad's have short names. */
const jobs: ListedKind = {
  group: apiGroup,
  kind: "Job",
  plural: "jobs",
  shortNames: ["nomadjob", "nomadjobs"],
  isNamespaced: true,
  isNamespaceOptional: true,
  columns: ["type", "phase", "version", "message"].map((name) => ({
    name,
    cell: ({ status }: { status?: Record<string, unknown> }) => status?.[name],
  })),
};

/** Jobs, as commands list and review them. */
export function faceKinds({ read }: FaceKindsContext): FaceKinds {
  return {
    kinds: [jobs],
    review: async ({ ref, value }) =>
      ref.kind === jobs.kind ? (await import("./job/review.ts")).reviewJob(value as object, read) : undefined,
  };
}
