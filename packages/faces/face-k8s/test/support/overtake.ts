import { vi } from "vitest";
import type { TestFace } from "./test-face.ts";

/** Runs `other` just before the next write of an object commits. */
export function overtake({ context: { objects } }: TestFace, name: string, other: () => Promise<unknown>): void {
  const write = objects.write.bind(objects);
  const spy = vi.spyOn(objects, "write").mockImplementation(async (...call) => {
    if (call[0].writes[0]?.ref.name === name) {
      spy.mockRestore();
      await other();
    }
    return write(...call);
  });
}
