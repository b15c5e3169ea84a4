// Runs the function that `startWith()` has stored. Simulated peers share the test's global object.
export default (context) => globalThis.policyUnderTest(context);
