/** `run`, `exec`, `cp`, `pull` and `ls` of `revoada compose`, with a real daemon and containerd. */
import { execFileSync } from "node:child_process";
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { buildImage } from "@revoada/harness/machines";
import { describe, expect, test, vi } from "vitest";
import { job, machine, obstacle, project, registry, server, sharesComposeMachine } from "./compose-machine.ts";

vi.setConfig({ maxConcurrency: 8 });

/** An image with users, data and an entrypoint, but with no `sh`, `tar`, `env` or `su`. */
async function bareImage(name: string): Promise<string> {
  const image = `revoada.internal/${name}:1`;
  const archive = join(machine.directory, `${name}-image.tar`);
  const populate = (root: string): void => {
    for (const program of ["sh", "ash", "tar", "env", "su"]) rmSync(join(root, "bin", program));
    appendFileSync(join(root, "etc/passwd"), "www-data:x:33:34::/var/www:/bin/false\n");
    appendFileSync(join(root, "etc/group"), "www-data:x:34:\nmail:x:8:www-data\n");
    mkdirSync(join(root, "data"));
    writeFileSync(join(root, "data/default"), "of the image\n");
  };
  const config = { Entrypoint: ["/bin/busybox"], Cmd: ["sleep", "3600"], User: "nobody", Volumes: { "/state": {} } };
  buildImage(archive, { name: image, config, populate });
  await machine.importImage(archive);
  return image;
}

/** A project that is read by a stand-in for Compose 5.8. `writeNewer` takes the keys of that version, as Compose prints them. */
function newerProject(name: string) {
  const own = project(name);
  const directory = join(machine.directory, name);
  const real = execFileSync("sh", ["-c", "command -v docker-compose"], { encoding: "utf8" }).trim();
  const words = [process.execPath, join(import.meta.dirname, "programs/newer-compose.ts"), real];
  mkdirSync(join(directory, "newer"));
  writeFileSync(join(directory, "newer/docker"), `#!/bin/sh\nshift; exec ${words.join(" ")} "$@"`, { mode: 0o755 });
  return {
    write: own.write,
    sh: (script: string, code?: number) => own.sh(`PATH=$PWD/newer:$PATH; ${script}`, code),
    writeNewer: (model: object) => writeFileSync(join(directory, "newer.json"), JSON.stringify(model)),
  };
}

describe.skipIf(obstacle !== undefined)("revoada compose", { concurrent: true }, () => {
  sharesComposeMachine();

  test("a job runs on its schedule or through run, after the jobs that it depends on, until down", async () => {
    const { sh, write, writeNewer } = newerProject("jobs");
    const volumes = [{ type: "volume", source: "store", target: "/store" }];
    const step = (name: string, more: object) => job(`echo ${name} $$MARK | tee -a /store/runs`, { volumes, ...more });
    const after = (name: string) => ({ [name]: { condition: "service_completed_successfully" } });
    const manual = { triggers: { manual: true } };
    const tick = step("tick", { triggers: { schedule: [{ cron: "* * * * *" }] }, environment: { MARK: "1" } });
    const others = {
      migrate: step("migrate", { ...manual, depends_on: { web: { condition: "service_started" } } }),
      seed: step("seed", { ...manual, depends_on: after("migrate"), profiles: ["tools"] }),
      broken: job("echo no table; exit 3", manual),
      report: step("report", { ...manual, depends_on: after("broken") }),
    };
    write({ web: server(":", { volumes }) }, { volumes: { store: {} } });
    writeNewer({ jobs: { tick, ...others } });
    expect(await sh("revoada compose up")).toContain("tick: scheduled at * * * * *");
    expect(await sh("revoada compose up --dry-run")).toMatch(/tick +keep/);
    expect(await sh("revoada compose run --rm -T seed")).toMatch(/^seed$/m);
    expect(await sh("revoada compose run --rm -T report", 1)).toMatch(/broken \| no table[^]*exited with code 3/);
    expect(await sh("revoada compose exec -T web grep -v tick /store/runs")).toBe("migrate\nseed\n");
    await eventually(async () => expect(await sh("revoada compose logs tick")).toContain("tick | tick 1"));
    expect(await sh("revoada compose restart tick", 2)).toContain("tick is a job");

    writeNewer({ jobs: { ...others, tick: { ...tick, environment: { MARK: "2" } } } });
    expect(await sh("revoada compose up --dry-run")).toMatch(/web +keep\n.*tick +recreate/);
    await sh("revoada compose up; revoada compose stop; revoada compose start");
    expect(await sh("revoada compose run --rm -T tick")).toMatch(/^tick 2$/m);
    writeNewer({ jobs: { tick: { ...tick, ...manual }, tock: tick } });
    await sh("revoada compose up");
    expect(await sh("k get cronjobs -o name")).toBe("cronjob.batch/tock\n");
    await sh("revoada compose down");
    await eventually(async () => expect(await sh("k get cronjobs,jobs,pods,secrets -o name")).toBe(""));
  });

  test("a service has its umask, and no variables of Kubernetes", async () => {
    const { sh, write, writeNewer } = newerProject("mask");
    write({ web: server("umask >/tmp/mask") });
    writeNewer({ services: { web: { umask: 0o27 } } });
    await sh("revoada compose up");
    expect(await sh("revoada compose exec -T web cat /tmp/mask")).toBe("0027\n");
    expect(await sh("revoada compose run --rm -T web sh -c umask")).toMatch(/^0027$/m);
    expect(await sh("revoada compose exec -T web env; revoada compose run --rm -T web env")).not.toContain(
      "KUBERNETES_",
    );
  });

  test("a service has its limits, seccomp profile, device permissions and mount options", async () => {
    const { sh, write } = project("confined");
    const inside = (script: string, code = 0) => sh(`revoada compose exec -T web sh -c '${script}'`, code);
    const rule = { names: ["mkdir", "mkdirat"], action: "SCMP_ACT_ERRNO", errnoRet: 31 };
    const web = server(":", {
      pids_limit: 20,
      cpuset: "0",
      mem_limit: "64m",
      memswap_limit: "96m",
      oom_score_adj: -300,
      cpu_shares: 4096,
      cgroup: "private",
      extra_hosts: ["gateway:host-gateway"],
      security_opt: ["seccomp:./filter.json"],
      devices: ["/dev/loop-control:/dev/control:r"],
      tmpfs: ["/scratch:noexec,mode=750,uid=5"],
      secrets: [{ source: "key", uid: "6", mode: 0o400 }],
    });
    const vpn = server("sleep 3; touch /dev/shm/up", { healthcheck: { test: "test -e /dev/shm/up", interval: "1s" } });
    const client = server("ls /dev/shm >/tmp/found", {
      network_mode: "service:vpn",
      depends_on: { vpn: { condition: "service_healthy" } },
    });
    write({ web, vpn, client }, { secrets: { key: { environment: "HOME" } } });
    await sh(
      `echo '${JSON.stringify({ defaultAction: "SCMP_ACT_ALLOW", syscalls: [rule] })}' >filter.json; revoada compose up`,
    );
    expect(await inside("mkdir /tmp/a", 1)).toContain("Too many links");
    expect(await inside("exec 2>&1; true </dev/control && echo readable; true >/dev/control", 1)).toMatch(
      /readable\n.*not permitted/,
    );
    expect(await inside("stat -c %u:%a /scratch /run/secrets/key")).toBe("5:750\n6:400\n");
    expect(await inside("cp /bin/busybox /scratch; /scratch/busybox true", 126)).toContain("Permission denied");
    expect(await inside("nproc; cat /proc/1/oom_score_adj")).toMatch(/^1\n(699|700)\n$/);
    expect(await inside("grep gateway /etc/hosts")).toMatch(/^192\.0\.2\.11\tgateway /);
    const files = "cpu.weight memory.swap.max cpu/cpu.shares memory/memory.memsw.limit_in_bytes";
    expect(["4\n33554432\n", "8\n100663296\n"]).toContain(
      await inside(`cd /sys/fs/cgroup; cat ${files} 2>/dev/null; :`),
    );
    expect(await inside("for n in $(seq 30); do sleep 2 & done", 2)).toContain("can't fork");
    expect(await sh("k exec deploy/vpn -c client -- cat /tmp/found")).toBe("up\n");
    expect(await sh("revoada compose run --rm -T web mkdir /tmp/a", 1)).toContain("Too many links");
  });

  test("up waits for the start period of an image, also under a test of the file", async () => {
    const { sh, write } = project("slow");
    const image = "revoada.internal/slow:1";
    const archive = join(machine.directory, "slow-image.tar");
    const check = { Test: ["CMD", "false"], Interval: 1e9, Retries: 1, StartPeriod: 3e11 };
    buildImage(archive, { name: image, config: { Healthcheck: check } });
    await machine.importImage(archive);
    const healthcheck = { test: "test -e /tmp/up", interval: "1s", retries: 1 };
    write({ db: server("sleep 35; touch /tmp/up", { image, healthcheck }) });
    await sh("revoada compose up");
    expect(await sh("k get pods -o yaml")).not.toContain("ImageHealthTimings");
  });

  test("run before the first up imports, starts only dependencies, and passes all bytes and the exit code", async () => {
    const { sh, write, pods } = project("first");
    const db = server("mkdir /www; echo db >/www/name; httpd -h /www");
    const web = server(":", {
      depends_on: ["db"],
      volumes: ["./data:/data"],
      ports: ["8201:80"],
      environment: { A: "1" },
    });
    write({ db, web, other: server() });
    await sh("mkdir data; echo old >data/note; head -c 3000000 /dev/urandom >input");
    const script = "echo $A$B $(cat note) $(wget -qO- db/name) >&2; echo new >note; cat; exit 7";
    await sh(`revoada compose run --rm -q -e B=2 -w /data --size 7Gi web sh -c '${script}' <input >out 2>err`, 7);
    expect(await sh("cmp input out; tail -n1 err")).toBe("12 old db\n");
    expect(Object.keys(await pods())).toEqual(["db"]);
    expect(await sh("k get pods,secrets,services,configmaps,networkpolicies -o name")).not.toMatch(
      /web|published|other/,
    );
    expect(await sh("revoada compose up")).not.toContain("importing");
    expect(await sh("revoada compose exec -T web cat /data/note; k get pvc data -o jsonpath='{.spec}'")).toMatch(
      /^new\n.*7Gi/,
    );
  });

  test("run and exec need no program of the image, and a slow reader loses nothing", async () => {
    const { sh, write } = project("bare");
    write({ app: { image: await bareImage("bare"), stop_grace_period: "1s", group_add: ["77"] } });
    const run = "revoada compose run --rm -q";
    expect(await sh(`${run} app seq 30000 2>/dev/null | (sleep 15; md5sum)`)).toBe(await sh("seq 30000 | md5sum"));
    expect(await sh(`${run} -u www-data --entrypoint "printf '%s|' 'a b'" app '$(HOME)' 2>/dev/null`)).toBe(
      "a b|$(HOME)|",
    );
    expect(await sh(`${run} --entrypoint '' app absent`, 1)).toMatch(/cannot start: .*absent/);
    expect(await sh(`${run} -u anna app id`, 1)).toContain('the image has no "anna"');
    expect(await sh(`script -qec "${run} app tty" /dev/null`)).toContain("/dev/pts/0");

    await sh("revoada compose up");
    const exec = "revoada compose exec -T";
    expect(await sh(`${exec} -u www-data app id`)).toBe(
      "uid=33(www-data) gid=34(www-data) groups=8(mail),34(www-data),77\n",
    );
    expect(await sh(`${exec} -u 4711:8 app id`)).toBe("uid=4711 gid=8(mail) groups=8(mail),77\n");
    expect(await sh(`${exec} -u www-data -e A=b=c -w /data app busybox env`)).toMatch(/^A=b=c\n[^]*HOME=\/var\/www\n/m);
    expect(await sh(`seq 300000 | ${exec} -u root -w /data app tee file | md5sum`)).toBe(
      await sh("seq 300000 | md5sum"),
    );
    await sh(`${exec} -u root app grep -q absent /data/file`, 1);
    expect(await sh(`${exec} -u anna app id`, 1)).toContain('no "anna"');
    expect(await sh("revoada compose exec -T app nosuch", 127)).toContain("app has no program nosuch");
    expect(await sh(`script -qec "revoada compose exec -u root app tty" /dev/null`)).toContain("/dev/pts/");
    expect(await sh(`${exec} -d app sleep 1234; ${exec} app ps`)).toContain("sleep 1234");
  });

  test("exec as root is refused where the pod has runAsNonRoot", async () => {
    const { sh, write } = project("nonroot");
    write({ app: server(":", { user: "33" }) });
    const patch = JSON.stringify({ spec: { template: { spec: { securityContext: { runAsNonRoot: true } } } } });
    await sh(`revoada compose up; k patch deployment app -p '${patch}'; k rollout status deployment/app`);
    expect(await sh("revoada compose -p nonroot exec -T -u root app id", 1)).toContain("runAsNonRoot");
    expect(await sh("revoada compose -p nonroot exec -T -u nobody app id -u")).toBe("65534\n");
  });

  test("a container of run is no endpoint, outlasts an up, and ends with an interrupt or with down", async () => {
    const { sh, start, write } = project("beside");
    const web = (value: string) => server(":", { environment: { A: value }, volumes: ["/private"] });
    write({ web: web("1"), tool: job("echo tool", { profiles: ["tools"] }) });
    await sh("revoada compose up; revoada compose exec -T web touch /private/file");
    expect(await sh("revoada compose run --name kept tool 2>/dev/null")).toBe("tool\n");
    expect(await sh("revoada compose run -q --name kept tool", 2)).toContain("the name kept is in use");
    await sh("revoada compose run -d --name long web");
    expect(await sh("k exec long -- ls /private; k get endpointslices -o jsonpath='{..targetRef.name}'")).toMatch(
      /^web-\S+$/,
    );
    write({ web: web("2") });
    await sh("revoada compose up");
    expect(await sh("k exec long -- sh -c 'echo $A'; k get secrets -o name | grep -c long")).toBe("1\n1\n");
    expect(await sh("revoada compose -p beside ps -aq --status exited")).toBe("kept\n");
    expect(await sh("revoada compose ls --filter name=beside")).toMatch(/^beside +running\(1\) /m);

    const attached = start(
      "echo $$ >pid; exec revoada compose run -q --name brief web sh -c 'trap exit TERM; echo $A; sleep 3600 & wait'",
    );
    await eventually(() => expect(attached.output).toMatch(/^2$/m));
    await sh("kill $(cat pid)");
    expect(await attached.code).toBe(130);
    expect(await sh("k get pods -o name")).not.toContain("brief");
    const cut = start("revoada compose run -q web sh -c 'trap \"exit 0\" TERM; echo begun; sleep 3600 & wait'");
    await eventually(() => expect(cut.output).toContain("begun"));
    await sh("revoada compose down");
    expect(await cut.code, "its work was not finished").toBe(1);
    expect(await sh("k get pods,secrets,networkpolicies -o name; revoada compose ls -q --filter name=beside")).toBe("");
    expect(await sh("revoada compose ls -aq --filter name=beside")).toBe("beside\n");
  });

  test("cp mends the imported file of a service that crashes, and follows Docker's rules", async () => {
    const { sh, write } = project("mend");
    write({
      app: server("grep -q good /config/app.ini || exit 3", {
        user: "33",
        volumes: ["./config:/config"],
        restart: "always",
      }),
    });
    await sh("mkdir config; echo bda >config/app.ini; chmod 600 config/app.ini; chown -R 33:33 config");
    expect(await sh("revoada compose up", 1)).toContain("revoada compose cp");
    const cp = "revoada compose -p mend cp";
    await sh(`${cp} app:/config/app.ini fixed; grep bda fixed; echo good >fixed; ${cp} fixed app:/config/app.ini`);
    await sh("revoada compose up");
    await sh("mkdir -p tree/sub/empty; echo a >tree/sub/a; ln -s sub/a tree/link; chown -R 5:6 tree; chmod 700 tree");
    await sh(`${cp} tree app:/opt; ${cp} tree app:/opt; ${cp} tree/. app:/config; tar -cf - fixed | ${cp} - app:/opt`);
    const facts = "stat -c '%n %u %a' /config /config/app.ini /opt /opt/tree/sub/a /opt/fixed /config/sub";
    expect(await sh(`revoada compose -p mend exec -T -u root app ${facts}`)).toBe(
      "/config 33 755\n/config/app.ini 33 600\n/opt 5 700\n/opt/tree/sub/a 5 644\n/opt/fixed 0 600\n/config/sub 5 755\n",
    );
    await sh(`${cp} -a app:/opt/tree back; diff -r --no-dereference tree back; ${cp} -L app:/opt/link followed`);
    expect(await sh(`stat -c %u back/sub/a; stat -c %F followed; ${cp} app:/opt/sub - | tar -t | sort`)).toBe(
      "5\nregular file\nsub/\nsub/a\nsub/empty/\n",
    );
    await sh("revoada compose stop -t 0");
    expect(await sh("revoada compose exec app ls", 1)).toContain("revoada compose cp");
    await sh(`${cp} fixed app:/config/stopped; revoada compose run --rm -u root app cat /config/stopped`);
    expect(await sh("revoada compose ps --services --status exited")).toBe("app\n");
    await sh("revoada compose down");
    expect(await sh("revoada compose exec app ls", 4)).toContain("revoada compose run");
    expect(await sh("revoada compose cp app:/etc/passwd .", 2)).toContain("/etc/passwd is not on a volume");
    expect(
      await sh("revoada compose cp app:/config/sub/a . 2>/dev/null; cat a; k get pods -o name | grep -v copy || :"),
    ).toBe("a\n");
  });

  test("cp reaches the volumes of an image without tar, also its own VOLUME", async () => {
    const { sh, write } = project("notar");
    const app = { image: await bareImage("notar"), stop_grace_period: "1s", volumes: ["data:/data"] };
    write({ app, other: server() }, { volumes: { data: {} } });
    await sh("revoada compose up; echo sent >file");
    const cp = "revoada compose -p notar cp";
    await sh(`${cp} file app:/data/; ${cp} file app:/state/copy`);
    expect(await sh("revoada compose -p notar exec -T app cat /data/default /data/file /state/copy")).toBe(
      "of the image\nsent\nsent\n",
    );
    expect(await sh(`${cp} file app:/tmp`, 2)).toContain("lacks sh or tar");
  });

  test("pull restarts nothing, run takes the new image, and the next up updates only what has moved", async () => {
    const { sh, write, pods } = project("update");
    const publish = (name: string, version: string) =>
      buildImage(join(machine.directory, `${name}.tar`), {
        name,
        config: { Env: ["PATH=/bin", `VERSION=${version}`] },
      });
    const service = (name: string) =>
      server("trap 'exit 3' USR1", { image: `${registry}/${name}:latest`, restart: "always" });
    publish("moving", "1");
    publish("still", "1");
    write({ moving: service("moving"), still: service("still") });
    const login = JSON.stringify({ auths: { [registry]: { auth: btoa("anna:secret") } } });
    await sh(`mkdir docker; echo '${login}' >docker/config.json; revoada compose up --store-login`);
    const before = await pods();
    const version = "sh -c 'echo $VERSION'";
    publish("moving", "2");
    expect(await sh("revoada compose pull")).toMatch(/moving: pulled. The next up updates it\nstill: pulled\n/);
    await sh("revoada compose -p update exec -T moving kill -USR1 1 || true");
    await sh(
      `k wait pod ${before["moving"]} --for=jsonpath='{.status.containerStatuses[0].restartCount}'=1 --timeout=60s`,
    );
    expect(await sh(`revoada compose -p update exec -T moving ${version}`), "a crash has updated it").toBe("1\n");
    expect(await sh(`revoada compose run --rm -q moving ${version}`)).toBe("2\n");
    expect(await sh("revoada compose up --dry-run")).toMatch(/service moving +recreate\nservice still +keep/);
    expect(await sh(`revoada compose up; revoada compose exec -T moving ${version}`)).toMatch(/\n2\n$/);
    expect((await pods())["still"]).toBe(before["still"]);

    publish("moving", "3");
    await sh("revoada compose up --pull always");
    expect(await sh("revoada compose up --dry-run"), "it would go back to the earlier pull").not.toContain("recreate");
  });

  test("a command of run that has lost its client with the daemon still ends", { concurrent: false }, async () => {
    const { sh, start, write } = project("restart");
    write({ app: job("echo begun; until [ -e /tmp/go ]; do sleep 0.2; done; seq 200000; exit 5") });
    const attached = start("revoada compose run --rm -q --name task app");
    await eventually(() => expect(attached.output).toContain("begun"));
    const words = (await sh("cat /proc/$(cat /run/revoada.pid)/cmdline")).split("\0").slice(0, -1);
    await machine.signalService("revoada", "KILL");
    expect(await attached.code).toBe(1);
    expect(attached.output).toContain("task may still run");
    await machine.startService("revoada", words);
    await eventually(() => sh("revoada wait; k exec task -- touch /tmp/go"));
    await sh("k wait pod task --for=jsonpath='{..terminated.exitCode}'=5 --timeout=60s");
  });
});
