package example;

/** An environment. Each request must name the namespace, or it goes to the environment of that name in `default`. */
record Target(String namespace, String name) {}
