/** For Revoada's own packages. Any release may change it. */
export { backupCommand } from "../service/command.ts";
