import { expect, test } from "vitest";

import { faultsOf } from "../support/check-object.ts";

const rule = { operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["pods"] };
const webhook = {
  ...{ name: "a.example.com", sideEffects: "None", admissionReviewVersions: ["v1"], rules: [rule] },
  clientConfig: { service: { name: "s", namespace: "n" } },
};
const webhooks = (...parts: readonly object[]): object => ({
  webhooks: parts.map((part) => ({ ...webhook, ...part })),
});
const policy = (part: object): object => ({
  spec: { matchConstraints: { resourceRules: [rule] }, validations: [{ expression: "true" }], ...part },
});
const binding = (part: object): object => ({ spec: { policyName: "p", validationActions: ["Deny"], ...part } });

const cases: readonly (readonly [string, string, object, readonly string[]])[] = [
  ["ValidatingWebhookConfiguration", "that is whole", webhooks({}), []],
  [
    "ValidatingWebhookConfiguration",
    "with a short name that stands twice",
    webhooks({ name: "a.b" }, { name: "a.b" }),
    [
      'webhooks[0].name: Invalid value: "a.b": should be a domain with at least three segments separated by dots',
      'webhooks[1].name: Invalid value: "a.b": should be a domain with at least three segments separated by dots',
      'webhooks[1].name: Duplicate value: "a.b"',
    ],
  ],
  [
    "MutatingWebhookConfiguration",
    "behind an open connection",
    webhooks({ clientConfig: { url: "http://example.com/?a" } }),
    [
      "webhooks[0].clientConfig.url: Invalid value: \"http\": 'https' is the only allowed URL scheme; desired format: https://host[/path]",
      'webhooks[0].clientConfig.url: Invalid value: "a": query parameters are not permitted in the URL',
    ],
  ],
  [
    "MutatingWebhookConfiguration",
    "for everything and something",
    webhooks({ rules: [{ ...rule, operations: ["*", "CREATE"], resources: ["pods/*", "pods/status"] }] }),
    [
      'webhooks[0].rules[0].operations: Invalid value: ["*","CREATE"]: if \'*\' is present, must not specify other operations',
      "webhooks[0].rules[0].resources[1]: Invalid value: \"pods/status\": if 'pods/*' is present, must not specify pods/status",
    ],
  ],
  ["ValidatingAdmissionPolicy", "that is whole", policy({}), []],
  [
    "ValidatingAdmissionPolicy",
    "about nothing",
    { spec: {} },
    [
      "spec.matchConstraints: Required value",
      "spec.validations: Required value: validations or auditAnnotations must contain at least one item",
      "spec.auditAnnotations: Required value: validations or auditAnnotations must contain at least one item",
    ],
  ],
  [
    "ValidatingAdmissionPolicy",
    "with parameters that it does not declare",
    policy({ validations: [{ expression: "params.a" }] }),
    [
      "spec.validations[0].expression: Invalid value: \"params.a\": compilation failed: ERROR: <input>:1:1: undeclared reference to 'params' (in container '')\n | params.a\n | ^",
    ],
  ],
  ["ValidatingAdmissionPolicyBinding", "that is whole", binding({ matchResources: {} }), []],
  [
    "ValidatingAdmissionPolicyBinding",
    "without actions and parameters",
    binding({ validationActions: [], paramRef: {} }),
    [
      "spec.paramRef: Required value: one of name or selector must be specified",
      "spec.paramRef.parameterNotFoundAction: Required value",
      "spec.validationActions: Required value: at least one validation action is required",
    ],
  ],
];

test.each(cases)("a %s %s", (kind, _, content, texts) => {
  expect(faultsOf(kind, content)).toEqual(texts);
});
