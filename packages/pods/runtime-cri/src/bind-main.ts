/** The process that binds a part of an external volume. Its arguments are the source and the target. It prints why that failed, or nothing. */
import { bindPinned } from "./staged-mounts.ts";

const [source = "", target = ""] = process.argv.slice(2);
try {
  await bindPinned(source, target);
} catch (error) {
  process.stdout.write((error as Error).message);
}
