import type { Translation } from "@revoada/compose";
import { dnsAliasesAnnotation, dnsScopesAnnotation } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { convert, find, warningsOf } from "./projects.ts";

const annotationsOf = (result: Translation, name: string) => find(result, "Service", name).metadata.annotations ?? {};
const scopesOf = (result: Translation, name: string): unknown =>
  JSON.parse(annotationsOf(result, name)[dnsScopesAnnotation] ?? "null");

test("an alias is a name on its network only, and the other names are on all", () => {
  const web = {
    container_name: "Shop",
    hostname: "www.shop.test",
    networks: { back: { aliases: ["app"] }, edge: null },
  };
  const services = { web, sidecar: { network_mode: "service:web" } };
  const result = convert(services, { top: { networks: { edge: { name: "proxy" } } } });
  expect(scopesOf(result, "web")).toEqual([
    {
      pods: "network.compose.revoada.dev/back=true",
      network: "shop_back",
      names: ["sidecar", "web", "shop", "app", "www.shop.test"],
    },
    {
      pods: "shared-network.compose.revoada.dev/proxy=true",
      network: "proxy",
      names: ["sidecar", "web", "shop", "www.shop.test"],
    },
  ]);
});

test("use_service_name_alias takes the service's name off one network, except for a link", () => {
  const db = {
    networks: { back: { aliases: ["sql"], use_service_name_alias: false }, front: { use_service_name_alias: true } },
  };
  expect(scopesOf(convert({ db, web: { networks: { back: null }, links: ["db"] } }), "db")).toMatchObject([
    { network: "shop_back", names: ["sql", "shop-db-1"] },
    { network: "shop_front", names: ["db", "shop-db-1"] },
    { pods: "compose.revoada.dev/service=web", names: ["db"] },
  ]);
});

test("two services can have one alias, which pods outside the project know for the first", () => {
  const networks = { default: { aliases: ["app"] } };
  const result = convert({ blue: { networks }, green: { networks } });
  for (const name of ["blue", "green"])
    expect(scopesOf(result, name)).toMatchObject([{ names: [name, "app", `shop-${name}-1`] }]);
  expect(annotationsOf(result, "blue")[dnsAliasesAnnotation]).toBe("app,shop-blue-1");
  expect(annotationsOf(result, "green")[dnsAliasesAnnotation]).toBe("shop-green-1");
  expect(warningsOf(result)).toBe("");
});

test("a link is a name for the service that has it, if that shares a network", () => {
  const result = convert({ db: {}, web: { links: ["db:sql"] }, far: { links: ["db:pg"], networks: { other: null } } });
  expect(scopesOf(result, "db")).toMatchObject([
    { names: ["db", "shop-db-1"] },
    { pods: "compose.revoada.dev/service=web", names: ["sql"] },
  ]);
});

test("a service without a network has no name, and one in the host's network keeps that of the namespace", () => {
  const result = convert({ lone: { network_mode: "none" }, hub: { network_mode: "host" } });
  expect(scopesOf(result, "lone")).toEqual([]);
  expect(scopesOf(result, "hub")).toBeNull();
});
