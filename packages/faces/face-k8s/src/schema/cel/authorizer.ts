/** The CEL `authorizer` library. */
import type { Environment } from "@marcbachmann/cel-js";
import type { Attributes, ResourceAttributes } from "@revoada/workload/internal/controller";

type Resource = Omit<ResourceAttributes, "type" | "verb">;

/** Authorizes the requesting user, or the given service account. */
export type AuthorizationQuestion = (
  wanted: Attributes,
  account: { readonly namespace: string; readonly name: string } | undefined,
) => boolean;

type Ask = (wanted: Attributes) => boolean;

class Decision {
  readonly allowed: boolean;

  constructor(allowed: boolean) {
    this.allowed = allowed;
  }
}

class PathCheck {
  readonly ask: Ask;
  readonly path: string;

  constructor(ask: Ask, path: string) {
    if (path.trim() === "") throw new Error("path must not be empty");
    this.ask = ask;
    this.path = path;
  }

  check(verb: string): Decision {
    return new Decision(this.ask({ type: "path", verb: verb.toLowerCase(), path: this.path }));
  }
}

class GroupCheck {
  readonly ask: Ask;
  readonly group: string;

  constructor(ask: Ask, group: string) {
    this.ask = ask;
    this.group = group;
  }
}

class ResourceCheck {
  readonly ask: Ask;
  readonly what: Resource;

  constructor(ask: Ask, what: Resource) {
    if (what.resource.trim() === "") throw new Error("resource must not be empty");
    this.ask = ask;
    this.what = what;
  }

  with(part: Partial<Resource>): ResourceCheck {
    return new ResourceCheck(this.ask, { ...this.what, ...part });
  }

  check(verb: string): Decision {
    return new Decision(this.ask({ type: "resource", verb, ...this.what }));
  }
}

/** The value of the variable `authorizer`. */
export class RequestAuthorizer {
  readonly requestResource: ResourceCheck;
  readonly question: AuthorizationQuestion;
  readonly ask: Ask;

  /** `resource` is the request's target. */
  constructor(question: AuthorizationQuestion, resource: Resource, account?: Parameters<AuthorizationQuestion>[1]) {
    this.question = question;
    this.ask = (wanted) => question(wanted, account);
    this.requestResource = new ResourceCheck(this.ask, resource);
  }
}

export function addAuthorizer(environment: Environment): void {
  const anything = { group: "", subresource: "", namespace: "", name: "" };
  environment
    .registerType("Decision", { ctor: Decision, fields: {} })
    .registerFunction("Decision.allowed(): bool", (own: Decision) => own.allowed)
    .registerFunction("Decision.reason(): string", () => "")
    .registerFunction("Decision.errored(): bool", () => false)
    .registerFunction("Decision.error(): string", () => "")
    .registerType("PathCheck", { ctor: PathCheck, fields: {} })
    .registerFunction("PathCheck.check(string): Decision", (own: PathCheck, verb: string) => own.check(verb))
    .registerType("ResourceCheck", { ctor: ResourceCheck, fields: {} })
    .registerFunction("ResourceCheck.check(string): Decision", (own: ResourceCheck, verb: string) => own.check(verb))
    .registerType("GroupCheck", { ctor: GroupCheck, fields: {} })
    .registerFunction(
      "GroupCheck.resource(string): ResourceCheck",
      ({ ask, group }: GroupCheck, resource: string) => new ResourceCheck(ask, { ...anything, group, resource }),
    )
    .registerType("Authorizer", { ctor: RequestAuthorizer, fields: { requestResource: "ResourceCheck" } })
    .registerFunction(
      "Authorizer.path(string): PathCheck",
      ({ ask }: RequestAuthorizer, path: string) => new PathCheck(ask, path),
    )
    .registerFunction(
      "Authorizer.group(string): GroupCheck",
      ({ ask }: RequestAuthorizer, group: string) => new GroupCheck(ask, group),
    )
    .registerFunction(
      "Authorizer.serviceAccount(string, string): Authorizer",
      ({ question, requestResource }: RequestAuthorizer, namespace: string, name: string) =>
        new RequestAuthorizer(question, requestResource.what, { namespace, name }),
    );
  for (const part of ["subresource", "namespace", "name"] as const)
    environment.registerFunction(`ResourceCheck.${part}(string): ResourceCheck`, (own: ResourceCheck, value: string) =>
      own.with({ [part]: value }),
    );
  // RBAC ignores selectors.
  for (const selector of ["fieldSelector", "labelSelector"])
    environment.registerFunction(`ResourceCheck.${selector}(string): ResourceCheck`, (own: ResourceCheck) => own);
}
