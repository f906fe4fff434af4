/** `scenario-main.ts CACHE STEP…` runs consecutive steps, and saves the guest after each. main.ts starts it in namespaces of its own. */
import { basename } from "node:path";
import { Guest } from "./guest.ts";
import { steps } from "./steps.ts";

const [cache = "", ...chosen] = process.argv.slice(2);
const names = Object.keys(steps);
/** The later steps tell something also if one of these has failed. */
const sideSteps = ["limits", "backup", "reboot", "upgrade"];

// The first process of a namespace ignores the signals that it does not handle.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

await using guest = new Guest(cache, names[names.indexOf(chosen[0] ?? "") - 1]);
await guest.connect();
for (const name of chosen) {
  console.log(`${process.uptime().toFixed(0).padStart(4)} s  ${name}`);
  try {
    await steps[name]?.(guest);
  } catch (error) {
    await guest.run("journalctl --unit revoada --lines 30 --output cat").catch(() => undefined);
    console.error(error, `\n${name} failed. To repeat it: pnpm stock --suite ${basename(cache)} --from ${name}`);
    process.exitCode = 1;
    if (!sideSteps.includes(name)) break;
  }
  await guest.save(name);
}
if (process.exitCode === undefined)
  console.log(`${process.uptime().toFixed(0).padStart(4)} s  passed: ${chosen.join(", ")}`);
