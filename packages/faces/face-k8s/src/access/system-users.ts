import { mastersGroup, type User } from "@revoada/workload/internal/controller";

/** The API server itself, when it calls agents. */
export const apiServerUser: User = { name: "system:apiserver", groups: [mastersGroup] };

/** The common name of the certificate whose identity headers extension servers trust. */
export const frontProxyName = "system:front-proxy";
