import { describe, expect, test } from "vitest";

import { policyCompiler } from "../../src/schema/cel/mutations.ts";
import { ruleValue } from "../../src/schema/cel/rule-values.ts";
import { ExpressionCompiler } from "../../src/schema/index.ts";

const compiler = new ExpressionCompiler(["self"]);
const self = { list: [3n, 1n, 2n], map: { a: 1n, b: 2n }, text: "one-two-one", version: "v1.2" };

const holds: readonly string[] = [
  "true && (self.text.startsWith('ldap://') || self.text.startsWith('one')) // a comment",
  "has([self][0].map.a) && !has([self][0].map.c)",
  "!(has(self.missing) && true)",
  "(1 + 2) * -(3 - 4) == 3 ? (self.text.matches(r'''^\\w+-''')) : (false)",
  "(self.list + [4]).all(item, (item in [1, 2, 3] || item == 4) && !(item < 0))",
  "matches(self.text, '^one') && self.map[?'c'].orValue(self.list[0]) == 3",
  "self.list.all(index, value, index >= 0 && value > 0)",
  "self.map.exists(key, value, key == 'b' && value == 2)",
  "self.map.existsOne(key, value, value == 1)",
  "self.list.existsOne(value, value == 1)",
  "self.list.transformList(index, value, index > 0, value * 2) == [2, 4]",
  "self.map.transformMap(key, value, value + 1) == {'a': 2, 'b': 3}",
  "self.map.transformMap(key, value, key != 'a', value + 1) == {'b': 3}",
  "self.map.transformMapEntry(key, value, {key + 'x': value}) == {'ax': 1, 'bx': 2}",
  "self.map.all(key, value, self.list.exists(index, item, item == value))",
  "self.list.all(ip, ip > 0) && self.list.all(format, entry, entry > 0)",
  "self.?text.optMap(text, text + '!').orValue('') == 'one-two-one!'",
  "!self.?missing.optMap(text, text + '!').hasValue()",
  "self.?text.optFlatMap(text, optional.none()).orValue('none') == 'none'",
  "(self.text + 'x').matches('^one.*x$') && !'a.matches('.matches('b')",
  "self.text.replace('one', '1', 1) == '1-two-one'",
  "self.text.split('-').join('+') == 'one+two+one'",
  "self.list.sum() == 6 && self.list.min() == 1 && self.list.max() == 3 && !self.list.isSorted()",
  "sets.contains(self.list, [1, 2]) && sets.equivalent([1, 1], [1]) && sets.intersects([1], self.list)",
  "'%s has %d'.format(['x', 2]) == 'x has 2'",
  "!format.dns1123Label().validate('my-name').hasValue()",
  "format.dns1123Label().validate('My_Name').value().size() == 1",
  "format.named('uuid').value().validate('x').value() == ['does not match the UUID format']",
  "!format.named('none').hasValue()",
  "semver('1.2.3').isLessThan(semver('1.10.0')) && semver('1.0.0-rc.1').compareTo(semver('1.0.0')) == -1",
  "isSemver(self.version, true) && !isSemver(self.version) && semver(self.version, true).patch() == 0",
  "quantity('1Gi').isGreaterThan(quantity('500Mi')) && quantity('2').sub(1).asInteger() == 1",
  "ip('::1').isLoopback() && ip('10.0.0.1').isGlobalUnicast() && ip('169.254.1.1').isLinkLocalUnicast()",
  "ip.isCanonical('::1') && !ip.isCanonical('0:0::1') && ip('0.0.0.0').isUnspecified()",
  "cidr('10.1.2.3/8').masked() == cidr('10.0.0.0/8') && cidr('10.0.0.0/8').containsCIDR(cidr('10.1.0.0/16'))",
  "url('https://example.com:80/a?b=c').getPort() == '80' && isURL('/a') && !isURL('a')",
  "duration('90m') > duration('1h') && timestamp('2026-01-02T00:00:00Z').getFullYear() == 2026",
  "duration('0') == duration(duration('0s')) && string(duration('1m0.5s')) == '60.5s'",
  "string(timestamp('2020-01-01T00:00:10Z')) == '2020-01-01T00:00:10Z'",
  "int(timestamp(timestamp('1970-01-01T00:01:00Z'))) == int(60u)",
  "quantity('1000m') == quantity('1') && quantity('1') != quantity('2') && semver('1.0.0') == semver('v1', true)",
  "url('https://a:443').getPort() == '443' && url('https://a').getEscapedPath() == ''",
  "url('https://u:p@[::1]:80/').getHostname() == '::1' && url('/a b?k=1&k=2').getEscapedPath() == '/a%20b'",
  "url('/a?k=1&k=2').getQuery() == {'k': ['1', '2']} && url('/a') != url('/b')",
  "self.list.sort() == [1, 2, 3] && self.list.sortBy(item, -item) == [3, 2, 1]",
  "[[1], [2, 1]].flatten().distinct().reverse() == [2, 1] && lists.range(3).slice(1, 2) == [1]",
  "[[1], [1]].distinct().size() == 1 && self.list.first().value() == 3 && ![].last().hasValue()",
  "!sets.contains([duration('1s')], [duration('2s')]) && sets.contains([duration('1m')], [duration('60s')])",
  "'%.2f %X %b'.format([1.0, 255, 5]) == '1.00 FF 101' && strings.quote('a').size() == 3",
  "format.uuid().validate('x') != null && !(optional.none() == null) && self.?missing != null && null == null",
  "self.?text == optional.of('one-two-one') && self.?missing == optional.none() && self.?text != self.?version",
  "optional.of([1, {'a': optional.none()}]) == optional.of([1, {'a': self.?missing}]) && self.list[0] == dyn(3.0)",
  "[?self.?missing, 1, ?self.map[?'b'], ?true ? optional.of(3) : optional.none()] == [1, 2, 3]",
  "2 in [?self.map.?b] && self.list[?9].or(self.list[?0]).value() == 3 && '[?' + r',?' == '[?,?'",
  "{?'a': self.?missing, ?'b': self.map.?b, 'c': [?optional.of(null)]} == {'b': 2, 'c': [null]}",
  "[0, 0u, 0.0, '', [], {}, false, null, b'', duration('0s')].all(zero, !optional.ofNonZeroValue(zero).hasValue())",
  "[1, 'a', [0], {'a': 0}, true, duration('1s')].all(other, optional.ofNonZeroValue(other).hasValue())",
  "optional.unwrap([optional.of(1), optional.none()]) == [1] && [self.?missing, self.map.?a].unwrapOpt() == [1]",
  "has(self[?'map'].a) && !has(self[?'map'].c) && !has(self.?missing.a.b) && has(self.?map.?a)",
  "self.?map.a.value() == 1 && !self.?missing.a[0].hasValue() && type(self.?map) == optional_type",
  "{'a-b': 1}.`a-b` == 1 && has({'a/b': 1}.`a/b`) && !self.?`a.b`.hasValue()",
  "'😀ab😀'.indexOf('b') == 2 && '😀ab😀'.lastIndexOf('😀') == 3 && '😀ab'.substring(1, 2) == 'a' && '😀a'.charAt(0) == '😀'",
  "'ÄB'.lowerAscii() == 'Äb' && self.list.indexOf(2) == 2 && self.text.indexOf('one', 1) == 8",
];

describe("expressions know Kubernetes' functions", () => {
  test.each(holds)("%s", (text) => {
    expect(compiler.compile(text).evaluate({ self })).toBe(true);
  });
});

test("a comprehension that yields a duplicate key fails", () => {
  const text = "self.map.transformMapEntry(key, value, {'x': value}) == {}";
  expect(() => compiler.compile(text).evaluate({ self })).toThrow("insert failed: key x already exists");
});

test.each([
  ["set", true],
  ["atomic", false],
] as const)("lists of type %s that differ in order are equal: %s", (type, isEqual) => {
  const schema = { items: { "x-kubernetes-list-type": type } };
  const lists = ruleValue(schema, [
    ["a", "b"],
    ["b", "a"],
  ]);
  expect(compiler.compile("self[0] == self[1]").evaluate({ self: lists })).toBe(isEqual);
});

test("a policy's initializer may have optional fields", () => {
  const expression = policyCompiler.compile("Object{?a: object.?a, ?b: object.?b, c: 1}");
  expect(expression.evaluate({ object: { b: "here" } })).toEqual({ b: "here", c: 1n });
});

test.each(["size(self.list) == 'a'", "'a'.substring('a')", "[?]"])("%s does not compile", (text) => {
  expect(() => compiler.compile(text)).toThrow("ERROR");
});
