import { eventually } from "@revoada/harness";
import { describe, expect, test, vi } from "vitest";
import { job, obstacle, project, server, sharesComposeMachine } from "./compose-machine.ts";

vi.setConfig({ maxConcurrency: 8 });

const volumes = { volumes: { store: {} } };
const stored = { volumes: ["store:/store"] };
const counted = (name: string, more: object = {}) => server(`echo ${name} >>/store/runs`, { ...stored, ...more });
const step = (name: string, more: object = {}) => job(`echo ${name} | tee -a /store/runs`, { ...stored, ...more });

/** A project whose services count their runs, which `reader` can read. */
function counting(name: string, reader: string) {
  const own = project(name);
  const count = `revoada compose -p ${name} exec -T ${reader} sort /store/runs | uniq -c | xargs`;
  const expectRuns = (runs: string) => eventually(async () => expect(await own.sh(count)).toBe(`${runs}\n`));
  const stateOf = async (): Promise<string> =>
    JSON.stringify(
      JSON.parse(await own.sh("revoada apps -o json || true")).apps.find(({ id }: { id: string }) => id === name),
    );
  return { ...own, expectRuns, stateOf };
}

describe.skipIf(obstacle !== undefined)("how the services of a Compose project end", { concurrent: true }, () => {
  sharesComposeMachine();

  test("an init service runs once for each up, and its dependant restarts without it", async () => {
    const { sh, write, expectRuns, stateOf } = counting("init", "web");
    const after = { seed: { condition: "service_started" }, migrate: { condition: "service_completed_successfully" } };
    write({ seed: step("seed"), migrate: step("migrate"), web: counted("web", { depends_on: after }) }, volumes);
    await sh("revoada compose up");
    expect(await sh("revoada compose logs seed")).toBe("seed | seed\n");
    await sh("k delete pod -l 'compose.revoada.dev/service in (seed, web)'");
    await expectRuns("1 migrate 1 seed 2 web");
    expect(await sh("revoada compose ps")).toMatch(/^seed .* completed/m);
    await eventually(async () => expect(await stateOf()).toContain('"state":"running"'));
    expect(await sh("revoada compose up --dry-run")).toMatch(/migrate +start\n.*seed +start\n.*web +keep/);
    await sh("revoada compose up");
    await expectRuns("2 migrate 2 seed 2 web");
    await sh("revoada compose -p init start web");
    await expectRuns("3 migrate 3 seed 2 web");
  });

  test("a server without restart stays down after a crash, until the remedy is run", async () => {
    const { sh, write, stateOf } = counting("crash", "app");
    write({ app: server("trap 'exit 3' USR1") });
    await sh("revoada compose up; revoada compose exec -T app kill -USR1 1 || true");
    const remedy = await eventually(async () => {
      const [command = ""] = /revoada compose [^"]*/.exec(await stateOf()) ?? [];
      expect(command).toBe("revoada compose -p crash start app");
      return command;
    });
    expect(await sh("revoada compose ps")).toMatch(/^app .* 0 .* exited with code 3/m);
    expect(await sh(remedy)).toContain("app: running");
    write({ app: job("echo no password; exit 7") });
    expect(await sh("revoada compose up", 1)).toMatch(/app \| no password\n.*app: exited with code 7/);
  });

  test("a service does not start if its dependency ends before it is healthy", async () => {
    const { sh, write, pods } = project("unhealthy");
    const db = job("exit 7", { healthcheck: { test: ["CMD-SHELL", "exit 1"] } });
    write({ db, web: server(":", { depends_on: { db: { condition: "service_healthy" } } }) });
    expect(await sh("revoada compose up", 1)).toContain("db: exited with code 7; not updated: web");
    expect(Object.keys(await pods())).toEqual(["db"]);
  });

  test("a service of another profile is neither run again nor changed, and can still restart", async () => {
    const { sh, write, expectRuns, pods } = counting("profiles", "db");
    const services = (version: number) => {
      const more = { environment: { VERSION: version } };
      return {
        db: counted("db", more),
        restore: step("restore", {
          ...more,
          profiles: ["restore"],
          env_file: "restore.env",
          depends_on: { db: { condition: "service_started", restart: true } },
        }),
        tools: counted("tools", { ...more, profiles: ["tools"], restart: "always", ports: [`820${version}:80`] }),
      };
    };
    write(services(1), volumes);
    await sh("touch restore.env; COMPOSE_PROFILES=restore,tools revoada compose up --skip-host-check");
    const before = await pods();
    write(services(2), volumes);
    await sh("revoada compose up --force-recreate; revoada compose restart; revoada compose -p profiles restart db");
    expect(await sh("revoada compose -p profiles start")).toContain("restore: left alone");
    expect(await pods()).toMatchObject({ restore: before["restore"], tools: before["tools"] });
    await sh("revoada compose restart tools");
    expect(await sh("revoada compose exec -T tools sh -c 'echo $VERSION'")).toBe("1\n");
    expect(await sh("revoada compose ps")).toContain(":8201->80");
    await sh("mv restore.env away; revoada compose up; mv away restore.env; revoada compose up restore");
    await expectRuns("4 db 2 restore 2 tools");
  });

  test("a stopped app stays stopped, and starts in order without its files", async () => {
    const { sh, write, expectRuns, stateOf } = counting("pause", "web");
    // A shell that is process 1 ignores SIGTERM.
    const db = job("echo db >>/store/runs; sleep 3600 & wait", { ...stored, stop_grace_period: "1h" });
    write({ db, web: counted("web", { depends_on: ["db"] }) }, volumes);
    await sh("revoada compose up");
    const compose = "cd /; revoada compose -p pause";
    expect(await sh(`${compose} stop -t 1`)).toMatch(/web: stopping\ndb: stopping\nstopped pause\n/);
    expect(await sh(`${compose} ps`)).toMatch(/^db .* stopped[^]*^web .* stopped/m);
    await eventually(async () => expect(await stateOf()).toContain('"state":"stopped"'));
    expect(await sh(`${compose} start`)).toMatch(/web: waiting for db[^]*started pause/);
    await sh(`${compose} stop -t 0 db; ${compose} restart web`);
    await expectRuns("2 db 3 web");
    await sh("revoada compose up");
    await expectRuns("3 db 3 web");
    expect(await sh(`${compose} stop wbe`, 4)).toContain("known: ");
    expect(await sh(`${compose} down -t 1 db`)).toContain("removed db, web");
    expect(await sh("k get deployments,services,secrets -o name")).toBe("");
  });

  test("start and restart refuse to run a service on files that have been edited since", async () => {
    const { sh, write } = project("edited");
    write({ web: server(":", { volumes: ["./site:/site:ro"] }), db: server() });
    await sh("mkdir site; echo 1 >site/page; revoada compose up; echo 2 >site/page; revoada compose start");
    expect(await sh("revoada compose restart", 2)).toMatch(/web:\/site\. Run: revoada compose up web\./);
    await sh("revoada compose stop web; revoada compose start db");
    expect(await sh("revoada compose start", 2)).toContain("web:/site");
    expect(await sh("revoada compose -p edited start; revoada compose exec -T web cat /site/page")).toMatch(/^1$/m);
  });

  test("up SERVICE leaves the others alone, also those that it depends on with --no-deps", async () => {
    const { sh, write, pods } = project("parts");
    const services = (version: number) => ({
      db: server(":", { environment: { VERSION: version } }),
      web: server(":", { environment: { VERSION: version }, depends_on: ["db"] }),
    });
    write(services(1));
    await sh("revoada compose up --no-deps web");
    expect(Object.keys(await pods())).toEqual(["web"]);
    await sh("revoada compose up --no-start db");
    expect(await sh("revoada compose ps db")).toContain("stopped");
    write(services(2));
    await sh("revoada compose up --no-recreate; revoada compose up --no-deps --scale web=2 web");
    expect(await sh("revoada compose exec -T --index 2 web sh -c 'echo $VERSION'")).toBe("2\n");
    await sh("revoada compose restart db");
    expect(await sh("revoada compose exec -T db sh -c 'echo $VERSION'")).toBe("1\n");
    expect(await sh("revoada compose up wbe", 2)).toContain("known: ");
  });
});
