import { authenticatedGroup, type User } from "@revoada/workload/internal/controller";
import { at, type Json } from "../../api/object.ts";
import type { OidcSettings } from "./settings.ts";

/** The cluster's own users and groups have rights from the start, and people can often choose their names at a provider. */
const isReserved = (name: string): boolean => name.startsWith("system:");

function usernameOf(claims: Json, { usernameClaim, usernamePrefix }: OidcSettings): string {
  const name = claims[usernameClaim];
  if (typeof name !== "string" || name === "") throw new Error(`the claim ${usernameClaim} is missing or no text`);
  // Some providers never send this claim. Where it is false, the user has typed in the address.
  if (usernameClaim === "email" && "email_verified" in claims && claims["email_verified"] !== true)
    throw new Error("the claim email_verified is not true");
  const username = usernamePrefix + name;
  if (isReserved(username)) throw new Error(`the name ${username} is reserved for the cluster`);
  return username;
}

function groupsOf(claims: Json, { groupsClaim, groupsPrefix }: OidcSettings): readonly string[] {
  if (groupsClaim === undefined) return [];
  if (claims[groupsClaim] === undefined && at(claims, "_claim_names", groupsClaim) !== undefined)
    throw new Error(`${groupsClaim} is a distributed claim, which is not supported`);
  const groups = [claims[groupsClaim] ?? []].flat();
  if (!groups.every((group) => typeof group === "string"))
    throw new Error(`the claim ${groupsClaim} is neither a text nor a list of texts`);
  return groups.map((group) => groupsPrefix + group).filter((group) => !isReserved(group));
}

/** The user that the verified claims of an ID token name, by kube-apiserver's rules, except for `system:` names. Throws if they name none. */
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
