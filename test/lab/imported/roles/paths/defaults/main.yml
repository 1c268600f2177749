names: [a, b]
