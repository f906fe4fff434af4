import type { RevocationOrder } from "@revoada/access";
import { dayMs, keyKinds } from "@revoada/access/internal";
import { InvalidValueError } from "@revoada/fabric";
import { FieldReader } from "@revoada/utils";
import type { NodeServices } from "../node-services.ts";
import type { Answer } from "./plain.ts";

const maxNameLength = 1024;
const maxRequestLength = 16_384;
const maxTtlMs = 10 * 365 * dayMs;
const maxOverlapMs = 365 * dayMs;

/** The subject and lifetime of a user's token. */
export interface UserOrder {
  readonly user: string;
  readonly groups: readonly string[];
  readonly ttlMs: number;
}

function names(fields: FieldReader, name: string, fallback: readonly string[] = []): readonly string[] {
  const value = fields.take(name) ?? fallback;
  if (Array.isArray(value) && value.every((one) => typeof one === "string")) return value;
  throw new InvalidValueError(fields.at(name), value, "a list of names");
}

export function readUserOrder(fields: FieldReader, defaults: Partial<UserOrder>): UserOrder {
  const user = fields.take("user") ?? defaults.user;
  const ttlMs = fields.take("ttlMs") ?? defaults.ttlMs;
  if (typeof user !== "string" || user === "" || user.length > maxNameLength)
    throw new InvalidValueError(fields.at("user"), user, "a name");
  if (typeof ttlMs !== "number" || !(ttlMs >= 60_000 && ttlMs <= maxTtlMs))
    throw new InvalidValueError(fields.at("ttlMs"), ttlMs, "a minute to ten years, in milliseconds");
  return { user, groups: names(fields, "groups", defaults.groups), ttlMs };
}

function readCredentialOrder(fields: FieldReader, ttlMs: number): UserOrder {
  const order = readUserOrder(fields, { ttlMs });
  if (order.user.startsWith("system:serviceaccount:"))
    throw new InvalidValueError(fields.at("user"), order.user, "no service account; use kubectl create token");
  return order;
}

function readRevocation(fields: FieldReader): RevocationOrder {
  switch (fields.oneOf("by", ["ids", "user", "text"])) {
    case "ids":
      return { ids: names(fields, "ids") };
    case "user":
      return { user: fields.string("user", { maxLength: maxNameLength }) };
    case "text": {
      // An error of the reader would quote the text, which is secret.
      const text = fields.take("text");
      return { text: typeof text === "string" ? text : "" };
    }
  }
}

/** Registers the control methods of `revoada credential`. */
export function registerCredentialControl(answer: Answer, services: NodeServices): void {
  answer("credential.status", () => services.access.credentials.status());
  answer("credential.list", async () => ({ credentials: await services.access.credentials.list() }));
  answer("credential.retire", () => services.access.credentials.retire());
  answer("credential.authority", async () => {
    await services.access.credentials.status();
    return { certificate: await services.access.certificateAuthority() };
  });
  answer("credential.removalWarning", async (prefix) => {
    const { nodes, access } = services;
    const members = [...nodes.formation().nodes.keys()];
    const node = typeof prefix === "string" ? members.find((id) => id.startsWith(prefix)) : nodes.membership().self;
    return node && access.removalWarning(node);
  });
  answer("credential.create", async (parameters) => {
    const fields = new FieldReader(parameters ?? {}, "credential");
    const { user, groups, ttlMs } = readCredentialOrder(fields, 30 * dayMs);
    const audiences = names(fields, "audiences");
    fields.finish();
    const claims = { sub: user, groups, ...(audiences.length === 0 ? {} : { aud: audiences }) };
    const issued = await services.access.issueToken(claims, { ttlMs });
    return { ...issued, id: (await services.access.verifyToken(issued.token))?.["jti"] };
  });
  answer("credential.sign", async (parameters) => {
    const fields = new FieldReader(parameters ?? {}, "credential");
    const { user: name, groups, ttlMs } = readCredentialOrder(fields, 365 * dayMs);
    const request = fields.string("request", { maxLength: maxRequestLength });
    fields.finish();
    const certificate = await services.access.signClient(request, { name, groups }, { ttlMs });
    return { certificate, authority: await services.access.certificateAuthority() };
  });
  answer("credential.revoke", (parameters) => {
    const fields = new FieldReader(parameters ?? {}, "credential");
    const order = readRevocation(fields);
    fields.finish();
    return services.access.credentials.revoke(order);
  });
  answer("credential.rotate", (parameters) => {
    const fields = new FieldReader(parameters ?? {}, "credential");
    const kinds = fields.take("key") === undefined ? keyKinds : [fields.oneOf("key", keyKinds)];
    const overlapMs = fields.number("overlapMs");
    fields.finish();
    if (!(overlapMs >= 0 && overlapMs <= maxOverlapMs))
      throw new InvalidValueError(fields.at("overlapMs"), overlapMs, "at most a year, in milliseconds");
    return services.access.credentials.rotate({ kinds, overlapMs }, () => services.encryption.addKeys());
  });
}
