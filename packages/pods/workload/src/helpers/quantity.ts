export { parseQuantity } from "@revoada/fabric/util";
