# Alarms without Prometheus. The leader writes the verdict of isthmus status to a log of its own each minute, and filters count its lines.

locals {
  alarmed   = var.alarm == null ? 0 : 1
  own_topic = try(var.alarm.email, null) == null ? 0 : 1

  status_log    = "/isthmus/${var.cluster_id}-status"
  status_stream = one(aws_cloudwatch_log_stream.status[*].arn)
  alarm_topics  = local.own_topic == 1 ? aws_sns_topic.alarm[*].arn : [try(var.alarm.topic_arn, null)]
  read_status   = "aws logs tail ${local.status_log} --since 1h --region ${data.aws_region.this.region}"

  # An alarm needs its sign in some of the last minutes. The leader waits ten between two announcements, so each of them notifies.
  # Only an alarm that lasts as long as its cause notifies of its end.
  alarms = {
    problem = {
      metric      = "new_problems"
      pattern     = "{ $.new_problems > 0 }"
      minutes     = { needed = 1, of = 5 }
      lasts       = false
      description = "Cluster ${var.cluster_id} of isthmus has a problem. Run: isthmus status. This alarm clears by itself, even if the problem stays. To see what raised it: ${local.read_status}"
    }
    expiry = {
      metric      = "new_expiring"
      pattern     = "{ $.new_expiring > 0 }"
      minutes     = { needed = 1, of = 5 }
      lasts       = false
      description = "In cluster ${var.cluster_id} of isthmus, a grant or a certificate ends soon, or a grant has ended. Run: isthmus status. This alarm clears by itself. To see what raised it: ${local.read_status}"
    }
    silent = {
      metric      = "reports"
      pattern     = "{ $.problems >= 0 }"
      minutes     = { needed = 5, of = 5 }
      lasts       = true
      description = "The control plane of cluster ${var.cluster_id} of isthmus has reported nothing for at least five minutes, so producers may be stopped. Run: isthmus status. If that fails or finds nothing, read the log of the control nodes: ${local.fargate ? "aws logs tail /isthmus/${var.cluster_id}-control --region ${data.aws_region.this.region}" : "journalctl -u isthmus-control"}"
    }
    # DynamoDB's own metrics would show neither a denial nor a missing route. After an upgrade, the table waits ten minutes for the new rules.
    log-table = {
      metric      = "without_log_table"
      pattern     = "{ $.without_log_table > 0 }"
      minutes     = { needed = 20, of = 25 }
      lasts       = true
      description = "Cluster ${var.cluster_id} of isthmus doesn't use its log table, so acknowledgements take longer. No record is at risk. Run: isthmus status."
    }
  }
}

resource "aws_cloudwatch_log_group" "status" {
  count = local.alarmed

  name              = local.status_log
  retention_in_days = var.log_retention_days
  kms_key_id        = var.log_kms_key_arn
  tags              = local.tags

  lifecycle {
    precondition {
      condition     = local.fargate || var.systems_manager
      error_message = "On ec2, alarm needs systems_manager, through which Terraform gives the nodes their option without replacing them."
    }
    precondition {
      condition     = var.alarm.topic_arn == null || try(split(":", var.alarm.topic_arn)[3], "") == data.aws_region.this.region
      error_message = "An alarm can notify only a topic of its own region, ${data.aws_region.this.region}."
    }
  }
}

resource "aws_cloudwatch_log_stream" "status" {
  count = local.alarmed

  name           = "leader"
  log_group_name = aws_cloudwatch_log_group.status[0].name
}

resource "aws_iam_role_policy" "status" {
  count = local.alarmed

  name = "isthmus-status"
  role = aws_iam_role.this.name

  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Sid = "WriteStatus", Effect = "Allow", Action = ["logs:PutLogEvents"], Resource = [local.status_stream] }]
  })
}

resource "aws_cloudwatch_log_metric_filter" "status" {
  for_each = toset(var.alarm == null ? [] : concat(["problem", "expiry"], var.waiting ? [] : ["silent"], var.create_log_table ? ["log-table"] : []))

  name           = each.key
  log_group_name = aws_cloudwatch_log_group.status[0].name
  pattern        = local.alarms[each.key].pattern

  metric_transformation {
    namespace     = "isthmus/${var.cluster_id}"
    name          = local.alarms[each.key].metric
    value         = "1"
    default_value = "0"
  }
}

resource "aws_cloudwatch_metric_alarm" "status" {
  for_each = aws_cloudwatch_log_metric_filter.status

  alarm_name          = "${local.name}-${each.key}"
  alarm_description   = local.alarms[each.key].description
  namespace           = each.value.metric_transformation[0].namespace
  metric_name         = each.value.metric_transformation[0].name
  statistic           = "Sum"
  period              = 60
  evaluation_periods  = local.alarms[each.key].minutes.of
  datapoints_to_alarm = local.alarms[each.key].minutes.needed
  comparison_operator = each.key == "silent" ? "LessThanThreshold" : "GreaterThanOrEqualToThreshold"
  threshold           = 1
  treat_missing_data  = each.key == "silent" ? "breaching" : "notBreaching"
  alarm_actions       = local.alarm_topics
  ok_actions          = local.alarms[each.key].lasts ? local.alarm_topics : []
  tags                = local.tags

  # Nodes report only once they have the option. Until then, silence means nothing.
  depends_on = [aws_ecs_service.this, aws_ssm_association.rollout, aws_sns_topic_policy.alarm]
}

#trivy:ignore:AWS-0095 it carries only the alarms' fixed texts, and CloudWatch can't publish with AWS's own key for SNS
resource "aws_sns_topic" "alarm" {
  #checkov:skip=CKV_AWS_26:it carries only the alarms' fixed texts, and CloudWatch can't publish with AWS's own key for SNS
  count = local.own_topic

  name = "${local.name}-alarm"
  tags = local.tags
}

resource "aws_sns_topic_policy" "alarm" {
  count = local.own_topic

  arn = aws_sns_topic.alarm[0].arn

  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid       = "Alarms"
      Effect    = "Allow"
      Principal = { Service = "cloudwatch.amazonaws.com" }
      Action    = "sns:Publish"
      Resource  = aws_sns_topic.alarm[0].arn
      Condition = merge(local.own_account, {
        ArnLike = { "aws:SourceArn" = "${local.aws}:cloudwatch:${data.aws_region.this.region}:${data.aws_caller_identity.this.account_id}:alarm:${local.name}-*" }
      })
    }]
  })
}

resource "aws_sns_topic_subscription" "alarm" {
  count = local.own_topic

  topic_arn = aws_sns_topic.alarm[0].arn
  protocol  = "email"
  endpoint  = var.alarm.email
}
