export { hint, suggest } from "@revoada/fabric/util";
