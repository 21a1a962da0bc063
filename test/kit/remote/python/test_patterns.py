"""A translated pattern finds a match in Node.js exactly where the original does in Python."""

import json
import random
import re
import subprocess

import pytest
from redis import Redis, ResponseError
from redis_test_cluster import ClusterError
from redis_test_cluster._client import to_json

PIECES = [
    *"abikS-é😀 /.^$|*+?{]",
    *r"\A \Z \b \B \d \D \w \W \s \S \n \. \- \1 \101 {,2} {2} *? [a-k] [^a-k] []a] [^\W\d] [\S\n] [+\-b] [^é]".split(),
    *r"(a|b) (\w) (?P<x>.) (?P=x) (?i:k) (?-i:a) (?s:.) (?m:$) (?a:\w) (?=a) (?!\d) (?<=\w) (?<!a) (?#note)".split(),
]
LETTERS = "aaAbBiIİıkKKsSſ1٣²_-,.]/ \n\n\r\x1c\u2028\ufefféÉ😀"
FLAGS = [0, 0, re.I, re.M, re.S, re.A, re.X, re.I | re.A, re.I | re.M]
SEARCH = """
const [patterns, texts] = JSON.parse(require('fs').readFileSync(0));
const found = patterns.map((pattern) => new RegExp(...pattern)).map((one) => texts.map((text) => one.test(text)));
console.log(JSON.stringify(found));
"""


def test_random_patterns_match_the_same_strings(program):
    draw = random.Random(1)
    texts = ["".join(draw.choices(LETTERS, k=draw.randrange(5))) for _ in range(200)] + list(LETTERS)
    patterns, translated = [], []
    while len(patterns) < 1500:
        try:
            pattern = re.compile("".join(draw.choices(PIECES, k=draw.randint(1, 4))), draw.choice(FLAGS))
            translated.append(to_json(pattern)["$regexp"])
        except (re.error, ClusterError):
            continue
        patterns.append(pattern)
    output = subprocess.check_output([program[0], "-e", SEARCH], input=json.dumps([translated, texts]).encode())
    differences = [
        (pattern, text)
        for pattern, row in zip(patterns, json.loads(output))
        for text, found in zip(texts, row)
        if found != bool(pattern.search(text))
    ]
    assert differences == []


@pytest.mark.parametrize("pattern", [r"\Acart\Z", r"(?x) ^ c a r t $", r"(?i)^(?P<name>CART)$"])
def test_a_filter_takes_python_syntax(redis_server, pattern):
    redis = Redis.from_url(redis_server.url)
    redis_server.inject({"error": "ERR no"}, command="GET", key=re.compile(pattern))
    assert redis.get("AcartZ") is None
    with pytest.raises(ResponseError, match="no"):
        redis.get("cart")


@pytest.mark.parametrize("pattern", [b"^cart", r"(a)?\1", r"(a)?(?(1)b|c)"])
def test_an_untranslatable_pattern_is_refused(redis_server, pattern):
    with pytest.raises(ClusterError, match="cannot use the pattern") as error:
        redis_server.inject({"error": "ERR no"}, key=re.compile(pattern))
    assert error.value.code == "INVALID_ARGUMENT"
