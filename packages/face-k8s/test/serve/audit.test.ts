import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { adminClient, created } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

test("the audit log has a policy's annotations and audited failures", async () => {
  await using face = await startTestFace({ settings: { auditLog: "audit.log" } });
  const ask = await adminClient(face);
  const group = "/apis/admissionregistration.k8s.io/v1";
  const resourceRules = [{ operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["secrets"] }];
  await created(ask, `${group}/validatingadmissionpolicies`, {
    metadata: { name: "rule" },
    spec: {
      matchConstraints: { resourceRules },
      validations: [{ expression: "true" }, { expression: "false", message: "no" }],
      auditAnnotations: [{ key: "name", valueExpression: "string(object.metadata.name)" }],
    },
  });
  await created(ask, `${group}/validatingadmissionpolicybindings`, {
    metadata: { name: "all" },
    spec: { policyName: "rule", validationActions: ["Audit"] },
  });
  const lastAnnotations = async (): Promise<unknown> => {
    await created(ask, "/api/v1/namespaces/default/secrets?dryRun=All", { metadata: { name: "key" } });
    const lines = (await readFile(join(face.context.node.directory, "audit.log"), "utf8")).trim().split("\n");
    return (JSON.parse(lines.at(-1) ?? "") as { annotations?: unknown }).annotations;
  };
  const failure = { message: "no", policy: "rule", binding: "all", expressionIndex: 1, validationActions: ["Audit"] };
  await expect.poll(lastAnnotations, { timeout: 15_000 }).toEqual({
    "rule/name": "key",
    "validation.policy.admission.k8s.io/validation_failure": JSON.stringify([failure]),
  });
});
