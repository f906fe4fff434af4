import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { eventually, program } from "@revoada/harness";
import { buildImage } from "@revoada/harness/machines";
import { describe, expect, test } from "vitest";
import {
  bootMachine,
  machine,
  obstacle,
  project,
  server,
  sharesComposeMachine,
  startDaemon,
} from "./compose-machine.ts";

const nginx = "/usr/sbin/nginx";
const nginxImage = "docker.io/library/proxy:1";
const hasNginx = spawnSync(nginx, ["-v"]).status === 0;
if (!hasNginx) process.stderr.write("SKIPPED: the names of Compose services need nginx\n");

/** Passes `/NAME` on to that service. */
const nginxConfig = `daemon off; user root root; pid /tmp/pid; events {}
http {
  access_log off; resolver 127.0.0.11 valid=1s; resolver_timeout 3s;
  client_body_temp_path /tmp; proxy_temp_path /tmp; fastcgi_temp_path /tmp; uwsgi_temp_path /tmp; scgi_temp_path /tmp;
  server { listen 80; location ~ ^/(.+) { proxy_pass http://$$1:8000/; } }
}`;

/** `httpd` binds only numbers. */
const addressOf = (name: string) => `$$(ping -c 1 -W 1 ${name} | grep -m 1 -oE '([0-9]+[.]){3}[0-9]+')`;
const site = (text: string, more: object = {}, boundName = "$$(hostname)", port = 8000) =>
  server(`echo ${text} >/tmp/index.html; httpd -p ${addressOf(boundName)}:${port} -h /tmp`, more);
const fetch = (service: string, url: string) => `revoada compose exec -T ${service} timeout 20 wget -qO- http://${url}`;

const readStartTime = "revoada compose exec -T proxy cut -d ' ' -f 22 /proc/1/stat";

async function importNginx(): Promise<void> {
  const archive = join(machine.directory, "nginx.tar");
  const libraries = execFileSync("ldd", [nginx], { encoding: "utf8" }).match(/\/\S+/g) ?? [];
  const populate = (root: string): void => {
    for (const file of [nginx, ...libraries]) cpSync(realpathSync(file), join(root, file));
  };
  buildImage(archive, { name: nginxImage, populate });
  await machine.importImage(archive);
}

describe.skipIf(obstacle !== undefined || !hasNginx)("the names of Compose services", () => {
  sharesComposeMachine();
  let edge: ReturnType<typeof project>;
  let shop: ReturnType<typeof project>;
  const expectAnswers = () =>
    eventually(async () => expect(await edge.sh(fetch("proxy", "127.0.0.1/chat.app.test"))).toBe("shop\n"));

  test("nginx resolves the services of its own and of a shared network at 127.0.0.11, and no others", async () => {
    await importNginx();
    edge = project("edge");
    shop = project("shop");
    const command = ["sh", "-c", `echo '${nginxConfig}' >/tmp/conf; exec nginx -e stderr -c /tmp/conf`];
    edge.write(
      { proxy: { image: nginxImage, command, networks: ["default", "proxy"] }, status: site("edge") },
      { networks: { proxy: { name: "proxy" } } },
    );
    const networks = { default: { aliases: ["inner"] }, proxy: { aliases: ["chat.app.test"] } };
    shop.write(
      {
        // They bind their own names before they are endpoints.
        web: site("shop", { container_name: "storefront", networks }, "storefront"),
        status: site("shop status", { networks: ["proxy"] }),
        db: site("db", { hostname: "rows" }, "db"),
        hole: server("httpd -p 53", { links: ["db:sql"] }),
        beside: site("beside", { network_mode: "service:web" }, "beside", 8001),
      },
      { networks: { proxy: { external: true } } },
    );
    await Promise.all([edge.sh("revoada compose up"), shop.sh("revoada compose up")]);

    for (const name of ["web", "storefront", "chat.app.test", "web.proxy"])
      expect(await edge.sh(fetch("proxy", `127.0.0.1/${name}`)), name).toBe("shop\n");
    expect(await edge.sh(fetch("proxy", "127.0.0.1/status"))).toBe("edge\n");
    expect(await edge.sh(fetch("proxy", "storefront:8000"))).toBe("shop\n");
    for (const name of ["db", "inner"])
      expect(await edge.sh(fetch("proxy", `127.0.0.1/${name}`), 1), name).toContain("502 Bad Gateway");
    expect(await shop.sh(fetch("web", "rows:8000"))).toBe("db\n");
    expect(await shop.sh(fetch("db", "inner:8001"))).toBe("beside\n");
  });

  test("a name with a dot needs no search domain, also that of another project's service", async () => {
    expect(await edge.sh("revoada compose exec -T status cat /etc/resolv.conf")).toContain("options ndots:1");
    expect(await edge.sh(fetch("proxy", "127.0.0.1/status.shop"))).toBe("shop status\n");
    expect(await edge.sh(fetch("proxy", "status.shop:8000"))).toBe("shop status\n");
  });

  test("a service that is only on internal networks finds its neighbours, and no server is asked for other names", async () => {
    const vault = project("vault");
    vault.write(
      { db: server(":", { networks: ["back"] }), app: site("app", { networks: ["back", "default"] }) },
      { networks: { back: { internal: true } } },
    );
    await vault.sh("revoada compose up");
    expect(await vault.sh(fetch("db", "app:8000"))).toBe("app\n");
    // The machine reaches no name server, so a forwarded query fails.
    const lookUp = (how: string) => vault.sh(`revoada compose ${how} nslookup -type=a rows.example.com. 127.0.0.11`, 1);
    expect(await lookUp("exec -T app")).not.toContain("NXDOMAIN");
    for (const how of ["exec -T db", "run --rm -T db"]) expect(await lookUp(how), how).toContain("NXDOMAIN");
  });

  test("a one-off container has the names of its service, whose own name leads to the running one", async () => {
    expect(await shop.sh("revoada compose run --rm -T web wget -qO- http://storefront:8000")).toMatch(/^shop$/m);
    expect(await shop.sh("revoada compose run --rm -T db wget -qO- http://db:8000")).toMatch(/^db$/m);
    const script = "nslookup -type=a sql. 127.0.0.11; wget -qO- http://sql:8000";
    expect(await shop.sh(`revoada compose run --rm -T hole sh -ec '${script}'`)).toMatch(/^db$/m);
    expect(await shop.sh(fetch("web", "sql:8000"), 1)).toContain("bad address");
  });

  test("a service that listens on port 53 itself still gets answers at 127.0.0.11, by UDP and TCP", async () => {
    const inHole = (script: string) => shop.sh(`revoada compose exec -T hole sh -c '${script}'`);
    // Busybox has no server for UDP.
    const bindAndAsk = `dgram.createSocket("udp4").bind(53, async () => {
      dns.promises.setServers(["127.0.0.11"]);
      process.stdout.write(String(await dns.promises.resolve4("db.")), () => process.exit());
    })`;
    const address = await shop.sh(
      `nsenter --net --target "$(pgrep -xf 'httpd -p 53')" ${process.execPath} -e '${bindAndAsk}'`,
    );
    expect(await shop.sh(fetch("hole", `${address}:8000`))).toBe("db\n");
    const query = String.raw`\0\24\0\1\1\0\0\1\0\0\0\0\0\0\2db\0\0\1\0\1`;
    const bytes = await inHole(`printf "${query}" | nc 127.0.0.11 53 | tail -c 4 | od -An -tu1`);
    expect(bytes.trim().split(/\s+/).join(".")).toBe(address);
  });

  test("a daemon that starts gives 127.0.0.11 to running pods that lack it, and restarts none", async () => {
    const before = await edge.sh(readStartTime);
    await machine.signalService("revoada", "TERM");
    await edge.sh(`while kill -0 $(cat /run/revoada.pid); do sleep 0.1; done
      for pod in /run/netns/cni-*; do nsenter --net=$pod nft flush ruleset; done`);
    await startDaemon(program);
    await expectAnswers();
    expect(await edge.sh(readStartTime)).toBe(before);
  });

  test("after a power cut, nginx resolves the names again", async () => {
    await machine.powerOff();
    await bootMachine();
    await startDaemon(program);
    await expectAnswers();
  });
});
