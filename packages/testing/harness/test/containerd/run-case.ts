// Runs on the machine, where containerd's streaming server and the containers' processes are visible.
import { casesOn } from "./cases.ts";

const [directory = "", name] = process.argv.slice(2);
for (const { run } of casesOn(directory).filter((one) => one.name === name)) {
  await run();
  process.stdout.write("passed");
}
