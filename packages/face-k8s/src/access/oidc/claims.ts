import { authenticatedGroup, type User } from "@revoada/workload/rbac";
import { at, type Json } from "../../api/object.ts";
import type { OidcSettings } from "./settings.ts";

function usernameOf(claims: Json, { usernameClaim, usernamePrefix }: OidcSettings): string {
  const name = claims[usernameClaim];
  if (typeof name !== "string" || name === "") throw new Error(`the claim ${usernameClaim} is missing or no text`);
  // Some providers never send this claim. Where it is false, the user has typed in the address.
  if (usernameClaim === "email" && "email_verified" in claims && claims["email_verified"] !== true)
    throw new Error("the claim email_verified is not true");
  return usernamePrefix + name;
}

function groupsOf(claims: Json, { groupsClaim, groupsPrefix }: OidcSettings): readonly string[] {
  if (groupsClaim === undefined) return [];
  if (claims[groupsClaim] === undefined && at(claims, "_claim_names", groupsClaim) !== undefined)
    throw new Error(`${groupsClaim} is a distributed claim, which is not supported`);
  const groups = [claims[groupsClaim] ?? []].flat();
  if (!groups.every((group) => typeof group === "string"))
    throw new Error(`the claim ${groupsClaim} is neither a text nor a list of texts`);
  return groups.map((group) => groupsPrefix + group);
}

/** The user that the verified claims of an ID token name, by kube-apiserver's rules. Throws if they name none. */
export function userOfClaims(claims: Json, settings: OidcSettings): User {
  for (const [name, wanted] of settings.requiredClaims)
    if (claims[name] !== wanted) throw new Error(`the required claim ${name} is missing or has another value`);
  const id = claims["jti"];
  const hasId = typeof id === "string" && id !== "";
  return {
    name: usernameOf(claims, settings),
    groups: [...new Set([...groupsOf(claims, settings), authenticatedGroup])],
    ...(hasId && { extra: { "authentication.kubernetes.io/credential-id": [`JTI=${id}`] } }),
  };
}
