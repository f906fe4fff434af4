import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "@revoada/harness";
import { buildImage } from "@revoada/harness/machines";
import { whyNoStandbyVolumes } from "@revoada/standby/internal";
import { describe, expect, test, vi } from "vitest";
import { job, machine, obstacle, project, registry, server, sharesComposeMachine } from "./compose-machine.ts";

vi.setConfig({ maxConcurrency: 8 });

describe.skipIf(obstacle !== undefined)("revoada compose", { concurrent: true }, () => {
  sharesComposeMachine();

  test("an update restarts only what changed, keeps the settings, and changes nothing if an image is misspelt", async () => {
    const { sh, start, write, pods } = project("shop");
    const db = server("echo db is up");
    const web = (version: number) =>
      server("(sleep 8; httpd -p 80 -h /etc) & echo web $$VERSION", {
        environment: { VERSION: version },
        ports: ["8080:80"],
        depends_on: ["db"],
      });
    const tools = server(":", { profiles: ["tools"] });
    write({ db, web: web(1), cache: server(), tools });
    const first = await sh("revoada compose --profile tools up -d --host web=shop.example.org", 1);
    expect(first).toMatch(
      /manifest traefik[^]*https enable[^]*pulling[^]*address set[^]*COMPOSE_NO_ANSWER: .*no ingress controller serves/,
    );
    await sh("revoada compose up --skip-host-check");
    // `up` has waited for the late listener.
    await sh("revoada compose exec -T web wget -qO- 127.0.0.1/hosts");
    expect(await sh("revoada compose up -p copy --fresh --host web=shop.example.org", 2)).toContain(
      "by the Ingress shop/",
    );
    const before = await pods();
    const logs = start("echo $$ >pid; exec revoada compose logs -f web");
    await eventually(() => expect(logs.output).toBe("web | web 1\n"));

    const specs = "k get deployments,services,secrets,configmaps -o jsonpath='{.items[*].spec} {.items[*].data}'";
    const stored = await sh(specs);
    write({ db: server("echo changed"), web: { ...web(2), image: `${registry}/misspelt:1` } });
    expect(await sh("revoada compose up", 1)).toMatch(/COMPOSE_PULL_FAILED: web: .*misspelt/);
    expect(await sh(specs)).toBe(stored);

    write({ db, web: web(2), tools });
    expect(await sh("revoada compose up --skip-host-check")).toMatch(/has started\n.*\nhttps:\/\/shop.example.org\n$/);
    expect(await pods()).toMatchObject({ db: before["db"], tools: before["tools"] });
    expect(await sh("k get deployments,services,networkpolicies")).not.toContain("cache");
    expect(await sh("k get secrets -o name | grep -c web")).toBe("1\n");
    await eventually(() => expect(logs.output.match(/^web .*/gm)).toEqual(["web | web 1", "web | web 2"]));
    await sh("kill $(cat pid)");
    expect(await logs.code).toBe(130);
    expect(await sh("revoada compose ps")).toMatch(/^web .* attic .* running +192.0.2.11:8080->80\/tcp$/m);
    expect(await sh("revoada compose down")).toMatch(/web: removing[^]*db: removing/);
    expect(await sh("k get all,secrets,ingresses -o name")).toBe("");
    expect(await sh(`${/revoada manifest.*/.exec(first)?.[0]} >/dev/null; k get ingressclass`)).toContain("traefik");
  });

  test("published ports lead to their own services, and only a shared network reaches the others", async () => {
    const { sh, write } = project("sites");
    const site = (name: string, more: object) =>
      server(`mkdir -p /www/own; echo ${name} >/www/own/name; httpd -h /www; httpd -h /www -p 81`, more);
    await sh("mkdir -p pages/sub; echo shipped >pages/sub/page");
    write(
      {
        front: site("front", { ports: ["8101:80"], volumes: ["./pages:/www:ro", "/www/own"] }),
        my_back: site("back", { ports: ["8102:80", "127.0.0.1:8103:81"] }),
        guest: server(":", { networks: ["apart"] }),
      },
      { networks: { apart: {} } },
    );
    expect(await sh("revoada compose up")).toMatch(/not checked: whether the app answers.*\nsites has started\n/);
    const get = (service: string, urls: string) =>
      sh(`k exec deployment/${service} -- timeout 5 wget -qO- ${urls} 2>/dev/null || echo closed`);
    // Its name does not resolve on another network.
    const addresses = await sh("k get service -l compose.revoada.dev/service=my_back -o jsonpath={..clusterIP}");
    const back = addresses.replace("None", "").trim();
    const published = `192.0.2.11:8101/own/name 192.0.2.11:8101/sub/page 192.0.2.11:8102/own/name ${back}/own/name`;
    await eventually(async () => expect(await get("guest", published)).toBe("front\nshipped\nback\nback\n"));
    await eventually(async () => expect(await get("front", "my_back:81/own/name")).toBe("back\n"));
    expect(await get("guest", `${back}:81/own/name`)).toBe("closed\n");
    expect(await get("guest", "192.0.2.11:8103/own/name")).toBe("closed\n");
  });

  test("a published port at which nothing listens is named, and no connection is made to one that is open", async () => {
    const { sh, write } = project("mute");
    write({ web: server(":", { ports: ["8111:80"] }), shell: server("httpd -p 22", { ports: ["8112:22"] }) });
    const output = await sh("revoada compose up");
    expect(output).toMatch(/warning: web: nothing listens on port 80[^]*\nmute has started\n/);
    expect(output).not.toContain("warning: shell");
    // The sixth counter is PassiveOpens: the connections that the pod has accepted.
    expect(await sh("revoada compose exec -T shell grep '^Tcp: [0-9]' /proc/net/snmp | cut -d' ' -f7")).toBe("0\n");
  });

  test("an app without a host has only started, and its recent crash is named", async () => {
    const { sh, write } = project("shaky");
    write({ app: server("trap 'exit 3' USR1; touch /dev/shm/ready", { restart: "always" }) });
    expect(await sh("revoada compose up")).toContain("\nshaky has started\n");
    await eventually(() => sh("revoada compose exec -T app test -e /dev/shm/ready"));
    // The container can end before `exec` has its result.
    await sh("revoada compose exec -T app kill -USR1 1 || true");
    await sh("k wait pod --all --for=jsonpath='{.status.containerStatuses[0].restartCount}'=1 --timeout=60s");
    expect(await sh("revoada compose up")).toMatch(/app: exited with code 3[^]*\nshaky has started\n/);
  });

  test("local data is imported once with its owners, and only down --purge deletes it", async () => {
    const { sh, write } = project("notes");
    const inside = (script: string) => sh(`revoada compose -p notes exec -T app sh -c '${script}'`);
    write({ app: server(":", { volumes: ["./data:/data", "./hello.sh:/hello.sh:ro"] }) });
    const sum = await sh(`mkdir -m 700 data; echo old >data/note; ln -s note data/link; chmod 640 data/note
      head -c 6000000 /dev/urandom >data/large; chown -R 999:33 data
      printf '#!/bin/sh\\necho shipped' >hello.sh; chmod +x hello.sh; md5sum <data/large`);
    const whileWriting = "timeout 500 sh -c 'while sleep 0.02; do touch data/note; done' & trap \"kill $!\" EXIT";
    expect(await sh(`${whileWriting}; revoada compose up`, 1)).toMatch(/COMPOSE_IMPORT_FAILED.*changed/);
    expect(await sh("mkdir notes; cp compose.yaml hello.sh notes; cd notes; revoada compose up", 2)).toContain(
      "the import of ./data from",
    );
    expect(await sh("revoada compose up")).toMatch(/data: imported[^]*on one machine/);
    expect(await inside("cd /data; stat -c %u:%g:%a . note; cat link; md5sum <large; /hello.sh; echo new >note")).toBe(
      `999:33:700\n999:33:640\nold\n${sum}shipped\n`,
    );

    expect(await sh("revoada compose down --purge", 1)).toContain("--yes");
    expect(await sh("echo n | script -qec 'revoada compose down --purge' /dev/null", 1)).toContain("Delete all data");
    await sh("revoada compose down; k delete configmap revoada-compose");
    expect(await sh("revoada compose up")).toContain("./data is not imported");
    expect(await inside("cat /data/note || true"), "lost write").toBe("new\n");
    await sh("revoada compose down --purge --yes");
    expect(await sh("k get pvc -o name; cat data/note")).toBe("old\n");
  });

  test("a failed migration is explained and leaves the old version running, and an interrupted up can be repeated", async () => {
    const { sh, start, write, pods } = project("wiki");
    const after = { depends_on: { migrate: { condition: "service_completed_successfully" } } };
    write({ migrate: job("true"), web: server("echo 1", after) });
    const interrupted = start("echo $$ >pid; exec revoada compose up");
    await eventually(() => expect(interrupted.output).toContain("pulling"));
    await sh("kill $(cat pid)");
    await interrupted.code;
    await sh("revoada compose up");
    const before = await pods();

    write({ migrate: job("echo no such table; exit 3"), web: server("echo 2", after) });
    expect(await sh("revoada compose up", 1)).toMatch(
      /migrate \| no such table\n.*migrate: exited with code 3; not updated: web/,
    );
    expect((await pods())["web"]).toBe(before["web"]);
  });

  test("a service that keeps exiting ends up with its last lines", async () => {
    const { sh, write } = project("broken");
    write({
      web: job("echo no password; exit 7", { restart: "always", healthcheck: { test: "false", start_period: "10m" } }),
    });
    expect(await sh("revoada compose up", 1)).toMatch(
      /web \| no password\n.*COMPOSE_SERVICE_FAILED: web: exited with code 7/,
    );
  });

  test("what an app writes to a mounted file outlasts a late --max-loss and a local edit", async ({ skip }) => {
    skip((await whyNoStandbyVolumes()) !== undefined, "needs Btrfs");
    const { sh, write } = project("board");
    const read = () => sh("revoada compose -p board exec -T app cat /app.ini");
    write({ app: server("chown 7 /app.ini || exit", { volumes: ["/data", "./app.ini:/app.ini"] }) });
    await sh("echo 1 >app.ini; revoada compose up --storage-class local-path; echo 2 >app.ini");
    await sh("revoada compose up");
    await sh("revoada compose -p board exec -T app sh -c 'echo saved >>/app.ini'");
    await sh("revoada compose up --storage-class none --max-loss 1m");
    expect(await sh("echo 3 >app.ini; revoada compose up", 1)).toContain("--abandon ./app.ini");
    expect(await read(), "lost write").toBe("2\nsaved\n");
    await sh("revoada compose up --abandon ./app.ini");
    expect(await read()).toBe("3\n");
    const other = "mkdir board; cd board; echo 'services: { app: { image: other } }' >compose.yaml";
    expect(await sh(`${other}; revoada compose down -vy`, 2)).toContain("is another app");
    await sh("revoada compose down -vy");
  });

  test("a limit that the imported data exceeds is refused, and a larger one takes it", async ({ skip }) => {
    skip((await whyNoStandbyVolumes()) !== undefined, "needs Btrfs");
    const { sh, write } = project("large");
    write({ db: server(":", { volumes: ["./data:/data"] }) });
    await sh("mkdir data; echo kept >data/file; head -c 20000000 /dev/zero >data/large");
    expect(await sh("revoada compose up --size 16Mi", 2)).toContain("Raise --size");
    await sh("revoada compose up --size 32Mi");
    expect(await sh("revoada compose exec db cat /data/file")).toBe("kept\n");
    await sh("revoada compose down -vy");
  });

  test("a port that another app has is refused, and the project keeps its own", async () => {
    const { sh, write } = project("ports");
    write({ web: server(":", { ports: ["9001:80"] }) });
    await sh("k -n default create service loadbalancer other --tcp 9002; revoada compose up");
    write({ web: server(":", { ports: ["9001:80", "9002:81"] }) });
    expect(await sh("revoada compose up", 2)).toContain("default/other");
    await eventually(async () => expect(await sh("revoada compose ps")).toMatch(/ 192.0.2.11:9001->80\/tcp$/m));
  });

  test("convert resolves several files, variables and secrets without a cluster", async () => {
    const { sh, write } = project("printed");
    write({ web: server(":", { secrets: ["key"] }) }, { secrets: { key: { environment: "KEY" } } });
    const json = await sh(`printf '%s\\n' "KEY='a\\$b" "c=d'" TAG=7 >vars; mkdir other; cd other
      echo 'services: { web: { image: "web:$TAG" } }' |
        KUBECONFIG=none revoada compose -f ../compose.yaml -f - --env-file ../vars convert -o json 2>errors || cat errors`);
    expect(json).toContain('"image": "web:7"');
    expect(json).toContain(btoa("a$b\nc=d"));
  });

  test("the manual's project converts with one warning, whose advice removes it", async () => {
    const { sh } = project("gitea");
    const page = readFileSync(join(import.meta.dirname, "../../../../docs/compose.md"), "utf8");
    const [, file, commands = ""] = /```yaml\n([^]*?)```\s*```sh\n#.*\ncd gitea\n([^]*?)\n```/.exec(page) ?? [];
    const convert = commands.replace("compose up", "compose convert");
    const output = await sh(`cat >compose.yaml <<'END'\n${file}END\n${convert} >objects`);
    expect(output).toMatch(/^warning: claim data: .* pass --storage-class compose\n$/);
    expect(await sh(`${convert} --storage-class compose >objects; grep -c '^kind: Deployment' objects`)).toBe("2\n");
  });

  test("a private image is pulled with the login of its registry only, and --pull always follows its tag", async () => {
    const { sh, write } = project("private");
    const push = (version: number): void =>
      buildImage(join(machine.directory, "app.tar"), {
        name: "app",
        config: { Env: ["PATH=/bin", `VERSION=${version}`] },
        // As in a distroless image.
        populate: (root) => rmSync(join(root, "bin/true")),
      });
    push(1);
    write({ app: server("echo $$VERSION", { image: `${registry}/app` }) });
    await sh("revoada compose up", 1);
    const auths = { [registry]: { auth: btoa("anna:secret") }, "other.example": { auth: btoa("anna:other") } };
    await sh(`mkdir docker; echo '${JSON.stringify({ auths })}' >docker/config.json`);
    await sh("revoada compose up", 1);
    expect(await sh("k get secrets -o name")).toBe("");
    await sh("revoada compose up --store-login; rm -r docker");
    const stored = await sh("k get secrets -o jsonpath='{.items[*].data.*}' | base64 -d");
    expect(Object.keys(JSON.parse(stored).auths)).toEqual([registry]);
    expect(await sh("revoada compose up --pull always")).toContain("app: running, unchanged");
    push(2);
    await sh("revoada compose up --pull always");
    expect(await sh("revoada compose up")).toContain("app: running, unchanged");
    expect(await sh("revoada compose logs -f compose.yaml --no-log-prefix")).toMatch(/^2\n/);
  });

  test("a user with rights in one namespace runs a project there, within its rules", async () => {
    const { sh, write } = project("team");
    const anna = "KUBECONFIG=anna revoada compose";
    await sh(`k create namespace team; k label namespace team pod-security.kubernetes.io/enforce=baseline
      k create rolebinding anna --clusterrole edit --user anna; revoada kubeconfig --user anna >anna
      k create deployment theirs --image none --replicas 0`);
    write({ web: server(":", { privileged: true, volumes: ["/data"] }) });
    expect(await sh(`${anna} up`, 2)).toContain("it has the Deployment theirs");
    expect(await sh(`k delete deployment theirs; ${anna} up`, 2)).toContain("PodSecurity");
    expect(await sh(`${anna} up -p other`, 1)).toContain("KUBERNETES_FORBIDDEN");
    expect(await sh("k get all,pvc -o name")).toBe("");

    write({
      web: server(":", { volumes: ["/data"] }),
      my_proxy: server("echo proxy", { network_mode: "service:web" }),
    });
    await sh(`${anna} up`);
    expect(await sh(`${anna} logs my_proxy`)).toBe("my_proxy | proxy\n");
    const script = "cat; id -u; echo $PWD $A; exit 9";
    expect(await sh(`echo in | ${anna} exec -u nobody -w /tmp -e A=b web sh -c '${script}'`, 9)).toBe(
      "in\n65534\n/tmp b\n",
    );
    expect(await sh(`${anna} exec wbe true`, 4)).toContain("known: ");
    expect(await sh(`script -qec '${anna} exec web tty' /dev/null`)).toContain("/dev/pts/");
    await sh(`${anna} down -vy`);
  });
});
