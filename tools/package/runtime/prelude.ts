/** What each process and thread of a bundle does before it loads its entry. */
import { dirname } from "node:path";
import { keepCodeCache } from "./code-cache.ts";
import { nameSourcesInTraces } from "./stack-traces.ts";

keepCodeCache(dirname(import.meta.dirname));
nameSourcesInTraces(new URL("./", import.meta.url).href);
