/** The images of the guides, as `.ci/install` has built them. */
import { join } from "node:path";
import { guestFiles } from "@revoada/harness/machines";

export const imageFolder = join(guestFiles, "images");

/** `program` is the host's Gitea that goes in. conda-forge has no 1.24, so that tag has an earlier patch of 1.25. */
export const guideImages = [
  { name: "gitea/gitea:1.24", folder: "gitea", file: "gitea-1.24.tar", program: "earlier-gitea" },
  { name: "gitea/gitea:1.25", folder: "gitea", file: "gitea-1.25.tar", program: "gitea" },
  { name: "library/postgres:17", folder: "postgres", file: "postgres-17.tar", program: "" },
];

/** Their OCI archives. */
export const builtImages = guideImages.map(({ file }) => join(imageFolder, file));
