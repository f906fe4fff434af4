import {
  apiAudience,
  type Attributes,
  type Authenticator,
  type Authorizer,
  type User,
} from "@revoada/workload/internal/controller";
import { negotiate } from "../api/accept.ts";
import { invalid, type FieldError } from "../api/field-error.ts";
import { at, isMap, type Json, listAt, mapAt, textAt } from "../api/object.ts";
import { badRequest, invalidObject } from "../api/status.ts";
import type { ResourceCall, ResourceDependencies } from "./resources.ts";

const authorization = "authorization.k8s.io";

function userInfo(user: User): Json {
  const { name, uid, groups, extra } = user;
  return {
    username: name,
    ...(uid === undefined ? {} : { uid }),
    groups,
    ...(extra === undefined || Object.keys(extra).length === 0 ? {} : { extra }),
  };
}

function attributesOf(spec: unknown): Attributes {
  const path = at(spec, "nonResourceAttributes");
  if (isMap(path)) return { type: "path", verb: textAt(path, "verb"), path: textAt(path, "path") };
  const resource = mapAt(spec, "resourceAttributes");
  const text = (field: string): string => textAt(resource, field);
  return {
    type: "resource",
    verb: text("verb"),
    group: text("group"),
    resource: text("resource"),
    subresource: text("subresource"),
    namespace: text("namespace"),
    name: text("name"),
  };
}

/** Serves token, access and rules reviews. They are not stored. */
export async function serveReview(call: ResourceCall, parts: ResourceDependencies): Promise<void> {
  const { exchange, kind } = call;
  const format = negotiate(exchange.header("accept"), { transforms: false });
  const review = await parts.reader.object(exchange, kind, "Warn");
  const status = await respond(call, review, parts);
  exchange.send(201, { ...review, metadata: { creationTimestamp: null, ...review.metadata }, status }, format);
}

function respond(call: ResourceCall, review: Json, parts: ResourceDependencies): Json | Promise<Json> {
  const { exchange, kind, info } = call;
  const spec = review["spec"];
  switch (kind.kind) {
    case "SelfSubjectReview":
      return { userInfo: userInfo(exchange.user) };
    case "TokenReview":
      return reviewToken(parts.authenticator, spec);
    case "SelfSubjectRulesReview":
      return reviewRules(parts.authorizer, exchange.user, textAt(spec, "namespace"));
    case "SelfSubjectAccessReview":
      checkAttributes(spec, []);
      return { allowed: parts.authorizer.isAllowed(exchange.user, attributesOf(spec)) };
    default: {
      const user = { name: textAt(spec, "user"), groups: listAt(spec, "groups").map(String) };
      const isNobody = user.name === "" && user.groups.length === 0;
      const text = "at least one of user or group must be specified";
      checkAttributes(spec, isNobody ? [invalid("spec.user", "", text)] : []);
      if (kind.isNamespaced && textAt(spec, "resourceAttributes", "namespace") !== info.namespace)
        throw badRequest(`spec.resourceAttributes.namespace must match namespace: ${info.namespace}`);
      return { allowed: parts.authorizer.isAllowed(user, attributesOf(spec)) };
    }
  }
}

async function reviewToken(authenticator: Authenticator, spec: unknown): Promise<Json> {
  const wanted = listAt(spec, "audiences").map(String);
  const token = textAt(spec, "token");
  if (token === "") throw badRequest("token is required for TokenReview in authentication");
  const found = await authenticator.review(token, wanted.length === 0 ? [apiAudience] : wanted);
  if (found === undefined) return { user: {}, error: "invalid bearer token" };
  return { authenticated: true, user: userInfo(found.user), audiences: found.audiences };
}

function reviewRules(authorizer: Authorizer, user: User, namespace: string): Json {
  if (namespace === "") throw badRequest("no namespace on request");
  const rules = [...authorizer.rules(user, namespace)];
  const isPath = (rule: (typeof rules)[number]): boolean => (rule.nonResourceURLs ?? []).length > 0;
  return {
    resourceRules: rules
      .filter((rule) => !isPath(rule))
      .map(({ verbs, apiGroups, resources, resourceNames = [] }) => ({
        verbs,
        apiGroups,
        resources,
        ...(resourceNames.length === 0 ? {} : { resourceNames }),
      })),
    nonResourceRules: rules.filter(isPath).map(({ verbs, nonResourceURLs }) => ({ verbs, nonResourceURLs })),
    incomplete: false,
  };
}

function checkAttributes(spec: unknown, more: readonly FieldError[]): void {
  const hasResource = isMap(at(spec, "resourceAttributes"));
  const hasPath = isMap(at(spec, "nonResourceAttributes"));
  const text = hasResource
    ? "cannot be specified in combination with resourceAttributes"
    : "exactly one of nonResourceAttributes or resourceAttributes must be specified";
  const errors = [...more];
  if (hasResource === hasPath)
    errors.push(
      invalid(
        hasResource ? "spec.nonResourceAttributes" : "spec.resourceAttributes",
        at(spec, hasResource ? "nonResourceAttributes" : "resourceAttributes"),
        text,
      ),
    );
  // Kubernetes names the group here and no kind.
  if (errors.length > 0) throw invalidObject(authorization, "", "", errors);
}
