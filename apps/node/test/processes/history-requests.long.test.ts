import { readFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { whyNoStandbyVolumes } from "@revoada/standby/internal";
import type { HistoryRequestStatus } from "@revoada/workload/internal/objects";
import { describe, expect, test } from "vitest";
import { machine, obstacle, project, server, sharesComposeMachine } from "./compose-machine.ts";

const lacksPools = (await whyNoStandbyVolumes()) !== undefined;

const storageClass = {
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name: "kept" },
  provisioner: "revoada.dev/standby",
  volumeBindingMode: "WaitForFirstConsumer",
  parameters: { copies: "0" },
};

const rule = { apiGroups: ["apps"], apiVersions: ["v1"], operations: ["UPDATE"], resources: ["deployments"] };
const policy = [
  {
    kind: "ValidatingAdmissionPolicy",
    spec: {
      matchConstraints: { resourceRules: [rule] },
      validations: [{ expression: "request.userInfo.username != 'anna'", message: "not today" }],
    },
  },
  { kind: "ValidatingAdmissionPolicyBinding", spec: { policyName: "frozen", validationActions: ["Deny"] } },
].map((one) => ({ apiVersion: "admissionregistration.k8s.io/v1", metadata: { name: "frozen" }, ...one }));

describe.skipIf(obstacle !== undefined || lacksPools)("a request to the history of a project", () => {
  sharesComposeMachine();

  test("passes admission, outlasts a kill of the daemon, and leaves the project to the next up", async () => {
    const { sh, write } = project("shop");
    const create = (object: object, flags = "") => sh(`k create -f - ${flags} <<'END'\n${JSON.stringify(object)}\nEND`);
    const submit = (name: string, spec: object) =>
      create({ apiVersion: "history.revoada.dev/v1", kind: "HistoryRequest", metadata: { name }, spec }, "--as anna");
    const outcome = async (name: string): Promise<HistoryRequestStatus> => {
      let status: HistoryRequestStatus | undefined;
      await eventually(async () => {
        ({ status } = JSON.parse(await sh(`k get historyrequest ${name} -o json`)));
        expect(status?.phase).toMatch(/Succeeded|Failed/);
      });
      return status as HistoryRequestStatus;
    };
    const deploy = (password: string, more: object = {}): void => {
      // It takes a moment to stop, so that the daemon is killed in the middle.
      const script = "echo $$PASSWORD >>/data/starts; trap 'sleep 2; exit' TERM; sleep 3600 & wait; exit";
      const web = server(script, { environment: { PASSWORD: password }, volumes: ["rows:/data"] });
      write({ web, ...more }, { volumes: { rows: {} } });
    };
    const starts = () => sh("revoada compose exec -T web cat /data/starts");
    await create(storageClass);
    deploy("first-password");
    await sh(
      "revoada compose up --storage-class kept --size 32Mi; k create rolebinding anna --clusterrole edit --user anna",
    );
    await submit("take", { action: "take", reason: "manual" });
    const { point: to } = await outcome("take");
    deploy("second-password", { worker: server("echo worker >>/data/starts", { volumes: ["rows:/data"] }) });
    await sh("revoada compose up; revoada snapshot save saved");
    const saved = readFileSync(join(machine.directory, "shop/saved"));
    expect(["secret/shop/", btoa("first-password").slice(0, 16)].map((text) => saved.includes(text))).toEqual([
      true,
      false,
    ]);

    for (const object of policy) await create(object);
    await submit("refused", { action: "rollback", to });
    expect(await outcome("refused")).toMatchObject({
      code: "HISTORY_REFUSED",
      message: expect.stringContaining("not today"),
    });
    await sh("k delete validatingadmissionpolicybinding frozen");

    const words = (await sh("cat /proc/$(cat /run/revoada.pid)/cmdline")).split("\0").slice(0, -1);
    await submit("back", { action: "rollback", to });
    await sh("k wait historyrequest back --for=jsonpath='{.status.message}'='stopping worker' --timeout=30s");
    await machine.signalService("revoada", "KILL");
    await machine.startService("revoada", words);
    const done = await outcome("back");
    expect(done).toMatchObject({
      phase: "Succeeded",
      changes: expect.arrayContaining([{ subject: "service worker", action: "remove" }]),
    });
    await eventually(async () => expect(await starts()).toBe("first-password\nfirst-password\n"));
    const { status } = JSON.parse(await sh("k get apphistory shop -o json --as anna"));
    expect(status).toMatchObject({ claim: "data", lastRollback: { to, undo: done.point } });

    deploy("first-password");
    expect(await sh("revoada compose up")).toContain("web: running, unchanged");
    await sh("revoada compose down --purge -y");
    await eventually(async () => expect(await sh("k get apphistories -o name")).toBe(""));
  });
});
