export { parseQuantity } from "@revoada/utils";
