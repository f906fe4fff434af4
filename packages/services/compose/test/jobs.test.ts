import {
  type CronJob,
  matchesBothDaysAnnotation,
  skipsOverlapsAnnotation,
  startAfterAnnotation,
  umaskHandler,
} from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { checkNewerKeys } from "../src/deploy/cluster/node-support.ts";
import { selectForDeployment } from "../src/deploy/deployment/selection.ts";
import { ComposeProgram } from "../src/deploy/local/compose-program.ts";
import { withScheduledJobs } from "../src/deploy/local/translation.ts";
import { callerWith } from "./callers.ts";
import { allOf, convert, find, refusals, volume, warningsOf } from "./projects.ts";

const manual = { image: "tool:1", triggers: { manual: true } };
const at = (cron: string, more: object = {}) => ({ image: "tool:1", triggers: { schedule: [{ cron, ...more }] } });
const withJobs = (jobs: object) => convert({ web: {} }, { top: { jobs, volumes: { store: {} } } });
const cronJobOf = (job: object) => find(withJobs({ dump: job }), "CronJob", "dump") as CronJob;

test("a scheduled job is a CronJob on the project's networks and data, without a name, that waits only for services", () => {
  const waits = { web: { condition: "service_started" }, seed: { condition: "service_completed_successfully" } };
  const dump = { ...at("0 3 * * *"), volumes: [volume("store")], depends_on: waits, cpu_count: 9 };
  const result = withJobs({ dump, seed: { ...manual, environment: { A: "1" } } });
  const { metadata, spec } = find(result, "CronJob", "dump") as CronJob;
  expect(metadata.annotations?.[skipsOverlapsAnnotation]).toBe("true");
  expect(spec).toMatchObject({ schedule: "0 3 * * *", concurrencyPolicy: "Forbid" });
  expect(spec.jobTemplate.spec).toMatchObject({
    backoffLimit: 0,
    template: {
      metadata: {
        labels: { "network.compose.revoada.dev/default": "true" },
        annotations: { [startAfterAnnotation]: '[{"name":"web","condition":"started"}]' },
      },
      spec: { volumes: [{ persistentVolumeClaim: { claimName: "data" } }] },
    },
  });
  expect([...allOf(result, "Job"), ...allOf(result, "Secret")]).toEqual([]);
  expect(allOf(result, "Service").map((one) => one.metadata.name)).toEqual(["web", "revoada-ip1-web"]);
  expect(warningsOf(result)).toContain("jobs.dump.cpu_count: has no effect");
});

test("the settings of a schedule reach the CronJob", () => {
  const { metadata, spec } = cronJobOf(
    at("0 3 * * *", { timezone: "Europe/Paris", concurrency: "queue", missed_fires: "skip" }),
  );
  expect(spec).toMatchObject({ timeZone: "Europe/Paris", startingDeadlineSeconds: 60 });
  expect(metadata.annotations?.[skipsOverlapsAnnotation]).toBe("false");
});

test.each([
  ["7 7 7 7 7", "7 7 7 7 0"],
  ["0 0 * * 1,5-7", "0 0 * * 1,5,6,0"],
  ["0 0 * * 1-7/3", "0 0 * * 1,4,0"],
])("the schedule %s, in which Sunday is 7, becomes %s", (cron, schedule) => {
  expect(cronJobOf(at(cron)).spec.schedule).toBe(schedule);
});

test.each([
  ["0 0 */2 * 1", "true"],
  ["0 0 1-7 * */7", "true"],
  ["0 0 1-7 * 1", undefined],
  ["0 0 */2 * *", undefined],
])("the schedule %s needs both its day and its weekday: %s", (cron, value) => {
  expect(cronJobOf(at(cron)).metadata.annotations?.[matchesBothDaysAnnotation]).toBe(value);
});

test.each([
  [withJobs({ dump: at("0 3 * * *") }), "dump would not keep to its schedule on these nodes: attic"],
  [convert({ web: { umask: 23 } }), "web could not start with its umask on these nodes: attic"],
])("what a node of an earlier release would get wrong is refused", (translation, problem) => {
  const check = (...handlers: readonly string[]) => {
    const runtimeHandlers = ["cri", ...handlers].map((name) => ({ name }));
    checkNewerKeys(withScheduledJobs(translation), [
      { apiVersion: "v1", kind: "Node", metadata: { name: "attic" }, status: { runtimeHandlers } },
    ]);
  };
  expect(() => check()).toThrow(problem);
  expect(() => check(umaskHandler)).not.toThrow();
});

test.each([
  [{ dump: at("61 * * * *") }, 'jobs.dump.triggers.schedule[0].cron: "61 * * * *" is no schedule'],
  [{ dump: at("0 * * * *", { timezone: "Paris" }) }, 'timezone: expected a zone such as Europe/Paris, got "Paris"'],
  [{ dump: at("0 * * * *", { concurrency: "allow" }) }, "concurrency: expected forbid or queue"],
  [{ dump: { ...manual, triggers: { schedule: [{ cron: "0 1 * * *" }, { cron: "0 2 * * *" }] } } }, "has 2 entries"],
  [{ dump: { ...manual, network_mode: "service:web" } }, "a job cannot join the network of web"],
  [{ web: manual }, "jobs.web: a service has this name too"],
])("the jobs %j are refused", (jobs, problem) => {
  expect(refusals({ web: {} }, { top: { jobs } })).toContain(problem);
});

test("up leaves a job without a schedule alone, and run refuses one that forbids it", async () => {
  const nightly = { triggers: { manual: false, schedule: [{ cron: "0 3 * * *" }] } };
  const seed = { ...manual, depends_on: { web: {}, other: {} } };
  const config = { name: "shop", services: { web: {} }, jobs: { seed, other: manual, nightly } };
  const selected = (options: object) =>
    selectForDeployment({} as ComposeProgram, { config, directory: "/shop" }, [], options);
  expect((await selected({})).untouched).toEqual(["seed", "other"]);
  expect((await selected({ services: ["seed"], isOneOff: true })).untouched).toEqual(["other", "nightly"]);
  await expect(selected({ services: ["seed"] })).rejects.toThrow("revoada compose run seed");
  await expect(selected({ services: ["nightly"], isOneOff: true })).rejects.toThrow("manual: false");
});

test("a Compose that does not know jobs is named as the cause", async () => {
  const script = `#!/bin/sh\n[ $1 = version ] && echo 5.5.1 && exit\necho "additional properties 'jobs' not allowed" >&2; exit 1`;
  const program = await ComposeProgram.find(callerWith({ "docker-compose": script }), { directory: "." });
  await expect(program.project()).rejects.toThrow("needs Docker Compose 5.8");
});
