import { expect, test } from "vitest";
import { refusals } from "./projects.ts";

test.for([
  ["dns_opt", ["ndots:1\nnameserver 192.0.2.66"]],
  ["dns_opt", ["rotate #"]],
  ["dns_search", ["lan\nnameserver 192.0.2.66"]],
  ["dns", ["192.0.2.53\nsearch lan"]],
  ["extra_hosts", ["nas\n192.0.2.66 bank=192.0.2.7"]],
  ["hostname", "web\n192.0.2.66"],
] as const)("a separator in %s is refused: %j", ([key, value]) => {
  expect(refusals({ web: { [key]: value } })).toContain(key);
});
