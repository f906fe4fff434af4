/** The CEL quantity library. */
import type { Environment } from "@marcbachmann/cel-js";
import { type ExactQuantity, readQuantity } from "@revoada/workload/internal/objects";

const one = 10n ** 9n;

class Quantity {
  readonly value: ExactQuantity;

  constructor(value: ExactQuantity) {
    this.value = value;
  }

  static of(text: string): Quantity {
    const value = readQuantity(text);
    if (value === undefined) throw new Error(`${JSON.stringify(text)} is no quantity`);
    return new Quantity(value);
  }

  plus(amount: Quantity | bigint, sign: 1n | -1n): Quantity {
    const nano = amount instanceof Quantity ? amount.value.nano : amount * one;
    return new Quantity({ ...this.value, nano: this.value.nano + sign * nano });
  }

  compare(other: Quantity): bigint {
    const difference = this.value.nano - other.value.nano;
    return difference < 0n ? -1n : difference > 0n ? 1n : 0n;
  }
}

export function addQuantities(environment: Environment): void {
  environment
    .registerType("Quantity", { ctor: Quantity, fields: {} })
    .registerFunction("quantity(string): Quantity", (text: string) => Quantity.of(text))
    .registerOperator("Quantity == Quantity", (own: Quantity, other: Quantity) => own.compare(other) === 0n)
    .registerFunction("isQuantity(string): bool", (text: string) => readQuantity(text) !== undefined)
    .registerFunction("Quantity.isInteger(): bool", (own: Quantity) => own.value.nano % one === 0n)
    .registerFunction("Quantity.asInteger(): int", (own: Quantity) => own.value.nano / one)
    .registerFunction("Quantity.asApproximateFloat(): double", (own: Quantity) => Number(own.value.nano) / 1e9)
    .registerFunction("Quantity.sign(): int", (own: Quantity) => own.compare(Quantity.of("0")))
    .registerFunction("Quantity.compareTo(Quantity): int", (own: Quantity, other: Quantity) => own.compare(other))
    .registerFunction(
      "Quantity.isLessThan(Quantity): bool",
      (own: Quantity, other: Quantity) => own.compare(other) < 0n,
    )
    .registerFunction(
      "Quantity.isGreaterThan(Quantity): bool",
      (own: Quantity, other: Quantity) => own.compare(other) > 0n,
    )
    .registerFunction("Quantity.add(Quantity): Quantity", (own: Quantity, other: Quantity) => own.plus(other, 1n))
    .registerFunction("Quantity.add(int): Quantity", (own: Quantity, other: bigint) => own.plus(other, 1n))
    .registerFunction("Quantity.sub(Quantity): Quantity", (own: Quantity, other: Quantity) => own.plus(other, -1n))
    .registerFunction("Quantity.sub(int): Quantity", (own: Quantity, other: bigint) => own.plus(other, -1n));
}
