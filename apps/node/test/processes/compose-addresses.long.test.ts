/** The addresses of services and of their clients, as the programs in the containers see them. */
import { describe, expect, test } from "vitest";
import { obstacle, project, server, sharesComposeMachine } from "./compose-machine.ts";

const visitor = "192.0.2.50";
const addVisitor = `ip netns add visitor; ip link set other netns visitor
  ip -n visitor address add ${visitor}/24 dev other; ip -n visitor link set other up`;
/** Answers `/cgi-bin/who` with `$VERSION` and the client's address. */
const site = (more: object = {}) =>
  server(
    `mkdir -p /tmp/cgi-bin; printf '#!/bin/sh\\necho; echo %s $$REMOTE_ADDR' "$$VERSION" >/tmp/cgi-bin/who
    chmod +x /tmp/cgi-bin/who; httpd -p 0.0.0.0:8000 -h /tmp`,
    more,
  );
const resolveOnce = "until ping -c 1 api | grep -m 1 -oE '([0-9]+[.]){3}[0-9]+' >/tmp/api; do sleep 1; done";
const inService = (service: string, script: string) => `revoada compose exec -T ${service} sh -c '${script}'`;
const ask = (host: string) => `timeout 5 wget -qO- http://${host}/cgi-bin/who`;
const until = (script: string) => `n=0; until ${script}; do [ $((n += 1)) -lt 60 ] || exit 1; sleep 1; done`;

describe.skipIf(obstacle !== undefined)(
  "the addresses of a Compose project",
  { concurrent: true, timeout: 240_000 },
  () => {
    sharesComposeMachine();

    test("a service keeps its address, for every port and for ping, and only its networks reach it", async () => {
      const { write, sh, pods } = project("stable");
      const services = (version: number) => ({
        api: site({ environment: { VERSION: version } }),
        front: server(`${resolveOnce}; (ping $$(cat /tmp/api) >>/tmp/pings &)`, { depends_on: ["api"] }),
        stranger: server(":", { networks: ["other"] }),
      });
      write(services(1), { networks: { other: {} } });
      await sh("revoada compose up");
      const { front } = await pods();
      const address = (await sh(inService("front", "cat /tmp/api"))).trim();
      const source = await sh(`k get pod ${front} -o jsonpath={.status.podIP}`);
      const api = ask(`${address}:8000`);
      expect(await sh(inService("front", api))).toBe(`1 ${source}\n`);
      expect(await sh(inService("api", api))).toMatch(/^1 /);
      expect(await sh(inService("stranger", `${api} || echo denied`))).toContain("denied\n");

      write(services(2), { networks: { other: {} } });
      await sh("revoada compose up");
      expect(await sh(inService("front", api))).toBe(`2 ${source}\n`);
      // The same ping has been running since before the update.
      await sh(inService("front", `: >/tmp/pings; ${until('grep -q "bytes from" /tmp/pings')}`));

      await sh("k scale deployment/api --replicas 0; k wait --for delete pod -l compose.revoada.dev/service=api");
      expect(await sh(inService("front", api), 1)).toContain("Connection refused");
      await sh("k scale deployment/api --replicas 1");
      await sh(inService("front", until(api)));
      expect(await pods()).toMatchObject({ front });
    });

    test("the published ports of several services see their client, until the setting turns that off", async () => {
      const { write, sh } = project("clients");
      await sh(addVisitor);
      const visit = (port: number) => sh(`ip netns exec visitor busybox ${ask(`192.0.2.11:${port}`)}`);
      const services = { mail: site({ ports: ["2525:8000"] }), web: site({ ports: ["8081:8000"] }) };
      write(services);
      expect(await sh("revoada compose up")).not.toContain("private address");
      expect([await visit(2525), await visit(8081)]).toEqual([`${visitor}\n`, `${visitor}\n`]);

      const spread = { ...services, web: { ...services.web, scale: 2 } };
      write(spread);
      expect(await sh("revoada compose up", 2)).toContain("would not see clients' addresses");
      write(spread, { "x-revoada": { "keep-client-address": false } });
      expect(await sh("revoada compose up --dry-run")).toMatch(/clients' addresses\W+hide/);
      await sh("revoada compose up");
      expect(await visit(2525)).toMatch(/^10\.244\./);
    });

    test("a service in the host's network reaches ports on 127.0.0.1, which a second project cannot take", async () => {
      const { write, sh } = project("loopback");
      const services = (version: number) => ({
        proxy: server(":", { network_mode: "host" }),
        search: site({ ports: ["127.0.0.1:8080:8000"], environment: { VERSION: version } }),
        broker: site({ ports: ["1883:8000"], environment: { VERSION: "broker" } }),
      });
      for (const version of [1, 2]) {
        write(services(version));
        await sh("revoada compose up");
        expect(await sh(inService("proxy", ask("127.0.0.1:8080")))).toMatch(new RegExp(`^${version} `));
      }
      expect(await sh(inService("proxy", ask("127.0.0.1:1883")))).toMatch(/^broker /);
      expect(await sh(`busybox ${ask("192.0.2.11:1883")}`)).toMatch(/^broker /);
      expect(await sh(`busybox ${ask("192.0.2.11:8080")}`, 1)).toContain("Connection refused");
      expect(await sh("revoada compose -p second up", 2)).toMatch(/needs 127.0.0.1:\d+, which the pod loopback\//);
    });

    test("up warns if a program in the host's network has a port that a service wants on 127.0.0.1", async () => {
      const { write, sh } = project("taken");
      write({
        rival: server("httpd -p 127.0.0.1:5432 -h /tmp", { network_mode: "host" }),
        db: site({ ports: ["127.0.0.1:5432:8000"] }),
      });
      expect(await sh("revoada compose up")).toContain(
        "listens at 127.0.0.1:5432, so rival reaches that instead of db",
      );
      await sh(until(`revoada status | grep -F "(127.0.0.1:5432)"`));
    });
  },
);
