import { expect, test } from "vitest";
import { guardIn } from "../src/visit/guard.ts";
import type { Reply } from "../src/visit/request.ts";
import { visit } from "../src/visit/visit.ts";

const target = {
  address: "192.0.2.100",
  host: "a.example.org",
  path: "/",
  isTls: false,
  needsCertificate: false,
  program: "web",
};

test.for<["login" | "other", number, Reply | undefined, string]>([
  ["login", 401, { status: 200 }, "answers"],
  ["other", 403, { status: 404 }, "answers"],
  ["other", 200, undefined, "answers"],
  ["login", 401, { failure: "refused" }, "web does not listen"],
  ["other", 302, { status: 500 }, "web answers 500"],
  ["other", 403, undefined, "may be its guard's"],
  ["other", 500, { status: 200 }, "the guard of web answers 500"],
  ["login", 200, { status: 200 }, "does not ask for the password"],
])("behind the guard %s, a %i while the program says %j: %s", async ([guard, status, own, verdict]) => {
  const outcome = await visit(
    { ...target, guard },
    { askProxy: async () => ({ status }), askProgram: async () => own, nowMs: 0 },
  );
  const said =
    outcome.type === "fails" ? outcome.fault.message : outcome.type === "unknown" ? outcome.why : outcome.type;
  expect(said).toContain(verdict);
});

test("an owner's middleware may be a guard, and a plain Ingress has none", () => {
  const nothing = () => undefined;
  expect(guardIn((name) => (name.endsWith("router.middlewares") ? "login@file" : ""), nothing)).toBe("other");
  expect(guardIn(nothing, nothing)).toBeUndefined();
});
