import { type Attributes, type Authorizer, describeDenial, type User } from "@revoada/workload/internal/controller";
import { forbiddenStatus } from "../api/status.ts";

/** Throws a 403 unless the user is authorized. */
export function requirePermission(authorizer: Authorizer, user: User, wanted: Attributes): void {
  if (authorizer.isAllowed(user, wanted)) return;
  const about = wanted.type === "resource" ? wanted : { group: "", resource: "", name: "" };
  throw forbiddenStatus(about, about.name, describeDenial(user, wanted));
}
