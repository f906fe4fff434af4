import { catalog, clusterCatalog, localCatalog, remoteCatalog, serveCatalog } from "@revoada/catalog";
import { expect, test } from "vitest";

test.for([catalog, clusterCatalog, localCatalog, remoteCatalog, serveCatalog])(
  "factory %# refuses a misspelt option, such as that of the peers' rights",
  (factory) => expect(() => factory({ catalogFro: () => undefined } as never)).toThrow("catalogFro"),
);

test("a local catalog refuses an unknown limit, and a promise in place of a permission", () => {
  expect(() => localCatalog({ watch: { lag: 1 } as never })).toThrow('"lag"');
  expect(() => localCatalog({ writable: (async () => false) as never })).toThrow("localCatalog.writable");
});
