"""Lets the real gcloud or az parse commands without running them, all in one process: judge.py gcloud|az CASES ANSWERS

A case has "args", and is a whole command unless "mention" says that prose only names it and some of its flags. If it has a "resource",
the program also prints that as the flags say. An answer has "error" and "printed".
"""
import contextlib
import io
import json
import sys


class Parsed(BaseException):
    """Leaves a program at the point where it would call the cloud."""


def flags_in(args):
    return {a.split("=")[0] for a in args if a.startswith("--")}


class Gcloud:
    def __init__(self):
        from googlecloudsdk import gcloud_main

        self.cli = gcloud_main.CreateCLI([])
        self.cli._RunCommand = self.stop

    def stop(self, command, args, *_, **__):
        raise Parsed(command, args)

    def parse(self, words, resource):
        from googlecloudsdk.calliope import display
        from googlecloudsdk.core import log, properties

        try:
            self.cli.Execute(words, call_arg_complete=False)
        except Parsed as parsed:
            command, args = parsed.args
        if resource is None:
            return ""
        out = io.StringIO()
        log.Reset(out, sys.stderr)
        properties.VALUES.core.user_output_enabled.Set(True)
        log.SetUserOutputEnabled(True)
        display.Displayer(command, args, resource, display_info=command.ai.display_info).Display()
        return out.getvalue()

    def flags(self, words):
        node = self.cli._TopElement()
        for word in words:
            node = node.LoadSubElement(word)
            if node is None or not hasattr(node, "groups") or not (node.groups or node.commands or node._groups_to_load or node._commands_to_load):
                return node and {name for flag in node.GetAllAvailableFlags(include_hidden=True) for name in flag.option_strings}
        return None


class Az:
    def __init__(self):
        from azure.cli.core import get_default_cli
        from azure.cli.core.commands import AzCliCommandInvoker

        self.new = get_default_cli
        AzCliCommandInvoker.resolve_warnings = self.stop

    def stop(self, command, args):
        raise Parsed(args)

    def parse(self, words, resource):
        from knack.util import CommandResultItem

        cli = self.new()
        try:
            cli.invoke(words)
            raise ValueError(cli.result.error)
        except Parsed:
            if resource is None:
                return ""
        event, out = {"result": resource}, io.StringIO()
        cli.raise_event("CommandInvoker.OnFilterResult", event_data=event)
        if event["result"] is not None:
            cli.output.out(CommandResultItem(event["result"]), formatter=cli.output.get_formatter(cli.invocation.data["output"]), out_file=out)
        return out.getvalue()

    def flags(self, words):
        for n in range(len(words), 0, -1):
            cli = self.new()
            with contextlib.suppress(Parsed, SystemExit):
                cli.invoke(words[:n])
            parser = cli.invocation.parser.subparser_map.get(" ".join(words[:n]))
            if parser:
                return set(parser._option_string_actions)
        return None


def judge(program, case):
    words = case["args"][1:]
    if not case.get("mention"):
        return program.parse(words, case.get("resource"))
    known = program.flags([w for w in words if not w.startswith("-")])
    if known is None:
        raise ValueError("no such command")
    if flags_in(words) - known:
        raise ValueError(f"unrecognized arguments: {flags_in(words) - known}")
    return ""


def main(name, cases, answers):
    said, results = io.StringIO(), []
    with open(cases) as f, contextlib.redirect_stderr(said):
        program = {"gcloud": Gcloud, "az": Az}[name]()
        for case in json.load(f):
            start = len(said.getvalue())
            try:
                results.append({"printed": judge(program, case)})
            except (Exception, SystemExit) as e:
                results.append({"error": f"{e!r} {said.getvalue()[start:]}"})
    with open(answers, "w") as f:
        json.dump(results, f)


main(*sys.argv[1:])
