import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { AuditEvent } from "@revoada/fabric";
import { dockerExecCommand } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { adminClient, clientWith, created, watch } from "../support/client.ts";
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

test("the audit log has the command of a Compose exec, without its variables", async () => {
  await using face = await startTestFace({ settings: { auditLog: "audit.log" } });
  const ask = await adminClient(face);
  const words = [dockerExecCommand, JSON.stringify({ environment: ["PASSWORD=hidden"] }), "psql"];
  const path = "/api/v1/namespaces/default/pods/web/exec";
  await ask(`${path}?${new URLSearchParams(words.map((word) => ["command", word])).toString()}`, { method: "POST" });
  const log = (): Promise<string> => readFile(join(face.context.node.directory, "audit.log"), "utf8");
  await expect.poll(log).toContain(`"${path}?command=psql"`);
  expect(await log()).not.toContain("hidden");
});

test("the node's audit log gets one record per request, without bodies, tokens and commands", async () => {
  const events: AuditEvent[] = [];
  await using face = await startTestFace({ audit: { record: (event) => events.push(event) } });
  const ask = await adminClient(face);
  const secrets = "/api/v1/namespaces/default/secrets";
  await created(ask, secrets, { metadata: { name: "key" }, stringData: { a: "hidden" } });
  const { revision } = (await face.context.objects.get({ kind: "Secret", namespace: "default", name: "key" }))!;
  for await (const _event of watch(face, `${secrets}?watch=1`)) {
    expect(events).toHaveLength(2);
    break;
  }
  await ask(secrets, { headers: { "impersonate-user": "anna" } });
  await clientWith(face, { token: "hidden" })(secrets);
  await clientWith(face)("/livez");
  await ask("/api/v1/namespaces/default/pods/web/exec?command=hidden", { method: "POST" });
  await ask(`${secrets}/key?dryRun=All`, { method: "DELETE" });
  await ask(`${secrets}/key`, { method: "DELETE" });
  expect(events).toMatchObject([
    { caller: "admin", from: "127.0.0.1", verb: "create", resource: "secrets default/key", revision, bytes: 55 },
    { verb: "watch", resource: "secrets default/*", outcome: "ok" },
    { caller: "admin", as: "anna", verb: "list", outcome: "denied", code: "403" },
    { caller: undefined, outcome: "unauthenticated", code: "401" },
    { resource: "pods/exec default/web", outcome: "failed" },
    { verb: "delete", resource: "secrets default/key (dry run)" },
    { verb: "delete", resource: "secrets default/key", revision: expect.toSatisfy((later) => later > revision) },
  ]);
  expect(JSON.stringify(events)).not.toContain("hidden");
});
