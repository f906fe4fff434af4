import { expect, test } from "vitest";
import { canonicalize } from "../src/job/canonicalize.ts";
import { job, task } from "./support/jobs.ts";
import { cluster } from "./support/simulated.ts";

const withTask = (fields: object) => job({}, { Tasks: [task("true", fields)] });

test.for([
  [{ Schedule: { Cron: { Start: "0 9 * * *" } } }, "field Job.TaskGroups.Tasks.Schedule is not supported"],
  [{ Resources: { Memory: 5 } }, "field Job.TaskGroups.Tasks.Resources.Memory is not supported"],
  [{ Secrets: [{ Name: "a", Provider: "vault", Path: "a" }] }, 'secret "a": provider "vault" is not supported'],
  [{ Secrets: [{ Name: "a", Provider: "nomad", Path: "a", Config: { namespace: "b" } }] }, "own namespace"],
  [{ Actions: [{ Name: "a" }] }, "command cannot be empty"],
  [{ LogConfig: { Disabled: true } }, "logs cannot be disabled"],
  [{ Identity: { Env: true } }, "tasks get no token"],
  [{ Resources: { SecretsMB: 5 } }, "field Job.TaskGroups.Tasks.Resources.SecretsMB is not supported"],
  [{ Driver: "exec", Config: { command: "a", cap_drop: ["chwon"] } }, 'unknown capability "chwon"'],
  [{ Driver: "docker", Config: { image: "a", logging: [{ type: "syslog" }] } }, 'logging to "syslog"'],
] as const)("a task with %j is refused", async ([fields, message]) => {
  await expect((await cluster("")).run(withTask(fields))).rejects.toThrow(message);
});

test("a field that the job can do without is named in a warning", async () => {
  const nomad = await cluster("a");
  const { Warnings } = await nomad.put("jobs", { Job: job({ UI: { Description: "a shop" } }) });
  expect(Warnings).toBe("1 warning:\n\n* field Job.UI has no effect");
  expect(await nomad.get("job/web")).not.toHaveProperty("droppedFields");
});

test("a job that was read from the API, and fields without a value, lose nothing", async () => {
  const nomad = await cluster("a", job({}, { Scaling: { Max: 3 } }));
  expect(canonicalize(await nomad.get("job/web"))).not.toHaveProperty("droppedFields");
  const empty = withTask({ Schedule: null, Secrets: [], Actions: null, Later: { Size: 0 } });
  expect(canonicalize(empty)).toStrictEqual(canonicalize(withTask({})));
});

test("a job that an earlier release registered can be updated and reverted, but gains no setting without effect", async () => {
  const nomad = await cluster("a", withTask({}));
  for (const stored of [...(await nomad.objects("NomadJob")), ...(await nomad.objects("NomadJobVersion"))])
    await nomad.store(JSON.parse(JSON.stringify(stored).replace('"Disabled":false', '"Disabled":true')));
  const silent = { LogConfig: { Disabled: true } };
  await nomad.run(withTask({ ...silent, Env: { A: "1" } }));
  await expect(nomad.run(withTask({ ...silent, Identity: { Env: true } }))).rejects.toThrow("no token");
  await nomad.run(withTask({}));
  await expect(nomad.run(withTask(silent))).rejects.toThrow("logs cannot be disabled");
  await nomad.put("job/web/revert", { JobID: "web", JobVersion: 0 });
  expect(await nomad.get("job/web")).toMatchObject({ Version: 3, TaskGroups: [{ Tasks: [silent] }] });
});
