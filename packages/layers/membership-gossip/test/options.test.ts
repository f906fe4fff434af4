import { gossipMembership } from "@revoada/membership-gossip";
import { expect, test } from "vitest";

test.for<[string, object]>([
  ["gossipMembership", { known: () => false }],
  ["gossipMembership.isKnown", { isKnown: async () => false }],
  ["verifier.verify", { verifier: { verify: async () => false } }],
])("an option that would admit everybody is refused at %s", ([path, options]) => {
  expect(() => gossipMembership(options as never)).toThrow(
    expect.objectContaining({ code: "FABRIC_INVALID_VALUE", path }),
  );
});
